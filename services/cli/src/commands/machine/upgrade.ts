// `keelson upgrade`: restarts this machine with the installed release.
import { machineFiles, rootFlag, upgradeMachine } from "@keelson/machine";
import { flagsHelp } from "@keelson/process";
import type { Command } from "../../command.ts";
import { readWords } from "./machine.ts";

export const upgradeCommand: Command = {
  name: "upgrade",
  summary: "restart this machine's processes with the installed release",
  help: `keelson upgrade: restart this machine's processes with the installed release. Install the new release first, and upgrade one machine
at a time. The command fails while another control plane is down or being upgraded. To roll back, install the old release and
run it again.

${flagsHelp(rootFlag)}`,
  flags: rootFlag,
  run: async (argv, context) => {
    const { values } = readWords(rootFlag, argv, 0);
    await upgradeMachine(machineFiles(values.root), (text) => context.out(`[upgrade] ${text}\n`));
    return 0;
  },
};
