// `keelson takeover`: makes a standby the cluster's only control plane, by the plan of `keelson restore`.
import { createNodeDisk } from "@keelson/adapters/node";
import { AppError } from "@keelson/base";
import { machineFiles, newMachineFlags, reconfigureFlags, withExtraArgs } from "@keelson/machine";
import { takeOver } from "@keelson/machine/internal";
import { flagsHelp, type FlagSpec, parseFlags } from "@keelson/process";
import { readProgress } from "@keelson/service-store/internal";
import type { Command } from "../../command.ts";
import { lagText } from "../../render.ts";
import { restoreSummary } from "./restore.ts";

const flags = {
  root: newMachineFlags.root,
  "extra-args": newMachineFlags["extra-args"],
  "remove-extra-args": reconfigureFlags["remove-extra-args"],
  json: { kind: "bool", default: false, help: "print one JSON object instead of text" },
} as const satisfies FlagSpec;

export const takeoverCommand: Command = {
  name: "takeover",
  summary: "make this standby the control plane, after the others are lost",
  help: `keelson takeover: on a machine that joined with --standby, restart the cluster with this machine as its only control plane. Writes
that had not reached the standby are lost; keelson status shows its lag. The command is rejected while a control plane answers, and is
rolled back if it fails. Control planes that are only cut off go on accepting writes, which are lost too.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = parseFlags(flags, { argv, env: context.env });
    if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
    if (parsed.positional.length > 0) throw new AppError("cli.usage", "keelson takeover takes no argument");
    const { values } = parsed;
    const files = machineFiles(values.root);
    const say = (text: string): void => (values.json ? undefined : context.out(`[takeover] ${text}\n`));
    const progress = await readProgress(createNodeDisk(), files.layout.data("store"));
    const completeAt = progress && new Date(progress.completeAtMs).toISOString();
    if (progress !== undefined)
      say(`this standby has every write from before ${completeAt}, ${lagText(Date.now() - progress.completeAtMs)} ago`);
    const restored = await takeOver(files, { say, change: (settings) => withExtraArgs(settings, values) });
    for (const warning of restored.warnings) context.err(`warning: ${warning}\n`);
    context.out(values.json ? `${JSON.stringify({ ...restored, completeAt }, null, 2)}\n` : restoreSummary(restored));
    return 0;
  },
};
