// `keelson takeover`: makes a standby the cluster's only control plane, by the plan of `keelson restore`.
import { createNodeDisk } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import {
  machineFiles,
  type MachineSettings,
  newMachineFlags,
  reconfigureFlags,
  type Rehearsal,
  rehearseTakeover,
  takeOver,
  withExtraArgs,
} from "@keelson/machine";
import { flagsHelp, type FlagSpec, parseFlags } from "@keelson/process";
import { readProgress } from "@keelson/service-store";
import type { Command } from "../../command.ts";
import { printable } from "../../history/output.ts";
import { withPreviousStoreEncrypted } from "../../previous-store.ts";
import { lagText } from "../../render.ts";
import { ignoreClockFlag } from "../snapshot.ts";
import { clockCheck, restoreSummary } from "./restore.ts";

const flags = {
  root: newMachineFlags.root,
  "extra-args": newMachineFlags["extra-args"],
  "remove-extra-args": reconfigureFlags["remove-extra-args"],
  "ignore-preflight-errors": newMachineFlags["ignore-preflight-errors"],
  ...ignoreClockFlag,
  "dry-run": { kind: "bool", default: false, help: "check whether this standby could take over, and change nothing" },
  json: { kind: "bool", default: false, help: "print one JSON object instead of text" },
} as const satisfies FlagSpec;

const verdicts = {
  passed: { exitCode: 0, text: "This standby could take over." },
  warning: { exitCode: 3, text: "This standby could take over, with the warnings above." },
  unknown: { exitCode: 3, text: "It is not known whether this standby could take over." },
  failed: { exitCode: 1, text: "This standby could not take over." },
} as const;

export const takeoverCommand: Command = {
  name: "takeover",
  summary: "make this standby the control plane, after the others are lost",
  help: `keelson takeover: on a machine that joined with --standby, restart the cluster with this machine as its only control plane. Writes
that had not reached the standby are lost; keelson status shows its lag. The command is rejected while a control plane answers, and is
rolled back if it fails. Control planes that are only cut off go on accepting writes, which are lost too.

--dry-run works while the cluster runs. It exits with 0 if all checks pass, with 1 if a takeover would be rejected, and with 3 if a check
has a warning or no result.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = parseFlags(flags, { argv, env: context.env });
    if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
    if (parsed.positional.length > 0) throw new AppError("cli.usage", "keelson takeover takes no argument");
    const { values } = parsed;
    const files = machineFiles(values.root);
    const change = (settings: MachineSettings): MachineSettings => withExtraArgs(settings, values);
    const ignored = values["ignore-preflight-errors"];
    if (values["dry-run"]) {
      const rehearsal = await rehearseTakeover(files, change, ignored);
      context.out(values.json ? `${JSON.stringify(rehearsal, null, 2)}\n` : rehearsalText(rehearsal));
      return verdicts[rehearsal.result].exitCode;
    }
    const say = (text: string): void => (values.json ? undefined : context.out(`[takeover] ${text}\n`));
    const progress = await readProgress(createNodeDisk(), files.layout.data("store"));
    const completeAt = progress && new Date(progress.completeAtMs).toISOString();
    if (progress !== undefined)
      say(`this standby has every write from before ${completeAt}, ${lagText(Date.now() - progress.completeAtMs)} ago`);
    const restored = await withPreviousStoreEncrypted(
      files,
      await takeOver(files, { say, change, ignored, ...clockCheck(files, values["ignore-clock"]) }),
    );
    for (const warning of restored.warnings) context.err(`warning: ${warning}\n`);
    context.out(values.json ? `${JSON.stringify({ ...restored, completeAt }, null, 2)}\n` : restoreSummary(restored));
    return 0;
  },
};

function rehearsalText({ result, checks, notes }: Rehearsal): string {
  const lines = checks.flatMap((check) => [
    check.name.padEnd(14) + check.result.padEnd(9) + check.message,
    ...(check.remedy === undefined ? [] : [" ".repeat(23) + check.remedy]),
  ]);
  return [...lines, "", `${verdicts[result].text} Nothing was changed.`, ...notes]
    .map((line) => `${printable(line)}\n`)
    .join("");
}
