// `keelson reconfigure`: changes the settings of this machine, or of all, after `init` or `join`.
import { AppError } from "@keelson/base";
import {
  changeFlags,
  digestsOf,
  filesToDistribute,
  type FlagFile,
  loadSettings,
  machineFiles,
  type MachineSettings,
  reconfigured,
  reconfigureFlags,
  reconfigureMachine,
  withFlags,
} from "@keelson/machine";
import { flagsHelp, parseFlags } from "@keelson/process";
import type { Command } from "../../command.ts";
import { checkFileChange } from "./check-files.ts";
import { checkRolloutFlags, rolloutFlags, runRollout } from "./rollout.ts";

const flags = { ...reconfigureFlags, ...rolloutFlags };

export const reconfigureCommand: Command = {
  name: "reconfigure",
  summary: "change the settings of this machine, or of all machines",
  help: `keelson reconfigure: change the given settings on this machine and restart its processes; containers keep running. If they do not
become ready, the old settings are restored. Run it on one machine at a time. Without flags it prints the settings.

With --all it takes a backup, and changes one machine at a time, leaving out those that the flags do not concern. If a machine does not
come up, all get their old settings back. After an interruption, run the command again. The files that --extra-args names are sent from
this machine to those that need them; to distribute a file that you have edited, give its flag again.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const parsed = parseFlags(flags, { argv });
    if (!parsed.ok) throw new AppError("cli.usage", parsed.problems.join("; "));
    const { values, positional, given } = parsed;
    if (positional.length > 0) throw new AppError("cli.usage", `unexpected argument: ${positional[0]}`);
    checkRolloutFlags(values, given);
    const files = machineFiles(values.root);
    if (values.rollback) return runRollout({ kind: "reconfigure", values, change: undefined }, context);
    const say = (text: string): void => context.out(`[reconfigure] ${text}\n`);
    const ignored = values["ignore-preflight-errors"];
    const checkFiles = (named: readonly FlagFile[]): Promise<void> =>
      checkFileChange(named, { machine: files, removed: values["remove-extra-args"], ignored });
    if (values.all) {
      const named = changeFlags.filter((flag) => given.has(flag));
      if (named.length === 0) throw new AppError("cli.usage", "--all needs a setting to change");
      const changed = Object.fromEntries(named.map((flag) => [flag, values[flag]]));
      withFlags(loadSettings(files.settings), changed); // rejects a bad value before any machine is asked
      const flagFiles = filesToDistribute(values["extra-args"]);
      // A rollback cannot help this machine: its former copy of an edited file is gone.
      await checkFiles(flagFiles);
      const kind = "reconfigure";
      const listed = flagFiles.length > 0 && { files: digestsOf(flagFiles) };
      const change = { kind, flags: changed, ignoredPreflightErrors: ignored, ...listed } as const;
      return runRollout({ kind, values, change, flagFiles }, context);
    }
    const change = (settings: MachineSettings): MachineSettings => reconfigured(settings, values, given);
    if (values["dry-run"] || !changeFlags.some((flag) => given.has(flag))) {
      context.out(`${JSON.stringify(change(loadSettings(files.settings)), null, 2)}\n`);
      return 0;
    }
    await reconfigureMachine(files, { change, ignored, checkFiles }, say);
    say("the new settings are in effect on this machine; continue with the next machine");
    return 0;
  },
};
