// Has each process check its new `--extra-args` before they are applied, so that a mistyped flag restarts nothing.
import { AppError } from "@keelson/base";
import { flagObjection } from "@keelson/components";
import type { ProcessSpec } from "@keelson/supervisor";
import type { MachineFiles } from "../files.ts";
import { valueOfFlag } from "../flag-files/file-flags.ts";
import { type FileContents, filesOfNewFlags, findFlagFiles, readFrom } from "../flag-files/find-files.ts";
import { machineProcesses } from "../processes/table.ts";
import type { ExtraArgs, MachineSettings } from "../settings/machine-settings.ts";

export type ExtraArgsChange = {
  readonly wanted: MachineSettings;
  readonly present: MachineSettings | undefined;
  /** The files that the command will write before the processes start. */
  readonly incoming: FileContents;
};

/** Throws AppError `cli.usage`. Only flags that `present` lacks count, so any flag can be taken back. */
export async function checkExtraArgs(files: MachineFiles, change: ExtraArgsChange): Promise<void> {
  const { present, incoming } = change;
  const before = present === undefined ? {} : extraArgsOf(present);
  const named = findFlagFiles(extraArgsOf(change.wanted), readFrom(incoming));
  requireFiles(change);
  // A process may read its file while it checks the flag, and would find none or the old one.
  const wanted = withoutFlags(
    change.wanted,
    named.flatMap(({ flag, path }) => (incoming.has(path) ? flag : [])),
  );
  const changed = Object.entries(extraArgsOf(wanted))
    .filter(([name, flags]) => Object.entries(flags).some(([flag, value]) => before[name]?.[flag] !== value))
    .map(([name]) => name);
  if (changed.length === 0) return;
  const specsOf = (settings: MachineSettings): readonly ProcessSpec[] =>
    machineProcesses({ files, settings, natsServer: undefined, images: [] }, [settings.address]);
  const plain = specsOf({ ...wanted, extraArgs: {}, cluster: { ...wanted.cluster, extraArgs: {} } });
  // Other projects' programs have no such check. If they do not start, the command is rolled back.
  for (const spec of specsOf(wanted).filter(({ name }) => changed.includes(name))) {
    const objection = await flagObjection(spec);
    // On a new machine it may also miss files that the command has yet to write.
    if (objection === undefined || objection === (await flagObjection(plain.find(({ name }) => name === spec.name))))
      continue;
    throw new AppError("cli.usage", `--extra-args for ${spec.name}: ${objection}. Nothing was changed`);
  }
}

/** The kubelet's and the proxy's files are left to them: one of those flags also takes a directory. */
function requireFiles({ wanted, present, incoming }: ExtraArgsChange): void {
  for (const file of filesOfNewFlags(wanted, present, readFrom(incoming))) {
    if (file.content !== undefined) continue;
    const { flag, path, reason } = file;
    const isAbsolute = valueOfFlag(wanted.cluster.extraArgs, flag)?.includes(path) === true;
    const remedy = isAbsolute ? `Put the file there, or do without ${flag}` : "Give its absolute path";
    throw new AppError("cli.usage", `${path}, which ${flag} names, ${reason}. ${remedy}. Nothing was changed`);
  }
}

function withoutFlags(settings: MachineSettings, flags: readonly string[]): MachineSettings {
  const without = (extraArgs: ExtraArgs = {}): ExtraArgs =>
    Object.fromEntries(
      Object.entries(extraArgs).map(([process, values]) => [
        process,
        Object.fromEntries(Object.entries(values).filter(([name]) => !flags.includes(`${process}.${name}`))),
      ]),
    );
  const cluster = { ...settings.cluster, extraArgs: without(settings.cluster.extraArgs) };
  return { ...settings, extraArgs: without(settings.extraArgs), cluster };
}

function extraArgsOf({ cluster, extraArgs }: MachineSettings): ExtraArgs {
  return { ...cluster.extraArgs, ...extraArgs };
}
