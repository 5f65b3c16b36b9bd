// `keelson restore` on a machine: from a backup, or from the machine's own data when the other control planes are lost.
import { existsSync } from "node:fs";
import { resolve } from "node:path";
import { AppError } from "@keelson/base";
import { goOnAlone, machineFiles, machineOf, newMachineFlags, type Restored, restoreMachine } from "@keelson/machine";
import { flagsHelp, type FlagSpec, parseFlags } from "@keelson/process";
import type { CommandContext } from "../../command.ts";
import { restoreMember, skipHashCheckFlag } from "../snapshot.ts";

export const machineRestoreFlags = {
  ...newMachineFlags,
  ...skipHashCheckFlag,
  "force-new-cluster": {
    kind: "bool",
    default: false,
    help: "without a backup: the other control planes are lost for good, go on with this one's data",
  },
  json: { kind: "bool", default: false, help: "print one JSON object instead of text" },
} as const satisfies FlagSpec;

export const machineRestoreHelp = `On a control plane, or on a new machine with a backup that has the cluster's keys, the cluster starts again with this
machine as its only control plane. It is rejected while another control plane runs, and rolled back when it fails.

${flagsHelp(machineRestoreFlags)}`;

export function isForMachine(argv: readonly string[]): boolean {
  const asks = (name: string): boolean => argv.some((word) => new RegExp(`^--?${name}(=|$)`).test(word));
  if (asks("root") || asks("force-new-cluster")) return true;
  return !asks("data-dir") && existsSync(machineFiles().settings);
}

export async function restoreOnMachine(argv: readonly string[], context: CommandContext): Promise<number> {
  const parsed = parseFlags(machineRestoreFlags, { argv, env: context.env });
  if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
  const { values } = parsed;
  const { root, "force-new-cluster": isForced, "skip-hash-check": skipHashCheck } = values;
  const [file, ...more] = parsed.positional;
  if (more.length > 0 || (file === undefined) !== isForced)
    throw new AppError("cli.usage", isForced ? "--force-new-cluster takes no file" : "name one backup file");
  const files = machineFiles(root);
  const say = (text: string): void => (values.json ? undefined : context.out(`[restore] ${text}\n`));
  const restored =
    file === undefined
      ? await goOnAlone(files, say)
      : await restoreMachine(
          files,
          async ({ peerUrl, ...member }) => {
            await restoreMember(resolve(file), { ...member, advertisePeerUrls: [peerUrl], skipHashCheck });
          },
          { machine: machineOf(values, "control-plane"), ignored: values["ignore-preflight-errors"], say },
        );
  for (const warning of restored.warnings) context.err(`warning: ${warning}\n`);
  context.out(values.json ? `${JSON.stringify(restored, null, 2)}\n` : summary(restored));
  return 0;
}

function summary({ join, before }: Restored): string {
  return `The cluster runs with this machine as its only control plane.${before === "" ? "" : ` Its previous store is in ${before}`}

On each further control plane, after keelson reset if it was one before:

  ${join.controlPlane}
`;
}
