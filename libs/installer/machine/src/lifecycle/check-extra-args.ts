// Has each process check its new `--extra-args` before they are applied, so that a mistyped flag restarts nothing.
import { AppError } from "@keelson/base";
import { ownModulesFlag, type ProcessSpec } from "@keelson/supervisor";
import type { MachineFiles } from "../files.ts";
import { changeTimeoutMs, hostPrograms } from "../host/host-programs.ts";
import { machineProcesses } from "../processes/table.ts";
import type { ExtraArgs, MachineSettings } from "../settings/machine-settings.ts";

/** Throws AppError `cli.usage`. Only flags that `present` lacks count, so any flag can be taken back. */
export async function checkExtraArgs(
  files: MachineFiles,
  wanted: MachineSettings,
  present: MachineSettings | undefined,
): Promise<void> {
  const before = present === undefined ? {} : extraArgsOf(present);
  const changed = Object.entries(extraArgsOf(wanted))
    .filter(([name, flags]) => Object.entries(flags).some(([flag, value]) => before[name]?.[flag] !== value))
    .map(([name]) => name);
  if (changed.length === 0) return;
  const specsOf = (settings: MachineSettings): readonly ProcessSpec[] =>
    machineProcesses({ files, settings, natsServer: undefined, images: [] }, [settings.address]);
  const plain = specsOf({ ...wanted, extraArgs: {}, cluster: { ...wanted.cluster, extraArgs: {} } });
  // Other projects' programs have no such check. If they do not start, the command is rolled back.
  for (const spec of specsOf(wanted).filter(
    ({ name, args }) => changed.includes(name) && args.includes(ownModulesFlag),
  )) {
    const objection = await objectionOf(spec);
    // On a new machine it may also miss files that the command has yet to write.
    if (objection === undefined || objection === (await objectionOf(plain.find(({ name }) => name === spec.name))))
      continue;
    throw new AppError("cli.usage", `--extra-args for ${spec.name}: ${objection}. Nothing was changed`);
  }
}

function extraArgsOf({ cluster, extraArgs }: MachineSettings): ExtraArgs {
  return { ...cluster.extraArgs, ...extraArgs };
}

async function objectionOf(spec: ProcessSpec | undefined): Promise<string | undefined> {
  if (spec === undefined) return undefined;
  const { code, stderr } = await hostPrograms.run(spec.command, [...spec.args, "--check-flags"], {
    timeoutMs: changeTimeoutMs,
  });
  return code === 0
    ? undefined
    : stderr
        .trim()
        .replace(/^keelson-[a-z-]+: /, "")
        .replace(/\.( Run \S+ --help.*)?$/, "");
}
