// `keelson reconfigure`: changes this machine's settings after `init` or `join`.
import { AppError } from "@keelson/base";
import {
  changeFlags,
  loadSettings,
  machineFiles,
  type MachineSettings,
  reconfigured,
  reconfigureFlags,
  reconfigureMachine,
} from "@keelson/machine";
import { flagsHelp, parseFlags } from "@keelson/process";
import type { Command } from "../../command.ts";

export const reconfigureCommand: Command = {
  name: "reconfigure",
  summary: "change this machine's settings and restart it",
  help: `keelson reconfigure: change the given settings on this machine and restart its processes; containers keep running. If they do not
become ready, the old settings are restored. Run it on one machine at a time. Without flags it prints the settings.

${flagsHelp(reconfigureFlags)}`,
  flags: reconfigureFlags,
  run: async (argv, context) => {
    const parsed = parseFlags(reconfigureFlags, { argv });
    if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
    const { values, positional, given } = parsed;
    if (positional.length > 0) throw new AppError("cli.usage", `unexpected argument: ${positional[0]}`);
    const files = machineFiles(values.root);
    const change = (settings: MachineSettings): MachineSettings => reconfigured(settings, values, given);
    if (values["dry-run"] || !changeFlags.some((flag) => given.has(flag))) {
      context.out(`${JSON.stringify(change(loadSettings(files.settings)), null, 2)}\n`);
      return 0;
    }
    const say = (text: string): void => context.out(`[reconfigure] ${text}\n`);
    await reconfigureMachine(files, { change, ignored: values["ignore-preflight-errors"] }, say);
    say("the new settings are in effect on this machine; continue with the next machine");
    return 0;
  },
};
