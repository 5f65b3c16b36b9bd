// `keelson machine apply`, which the agent starts.
import { applyChangeRequest, machineFiles, rootFlag } from "@keelson/machine";
import { flagsHelp } from "@keelson/process";
import type { Command } from "../../command.ts";
import { readWords } from "./machine.ts";

export const machineApplyCommand: Command = {
  name: "machine apply",
  summary: "carry out an order of keelson upgrade --all (started by the agent)",
  help: `keelson machine apply: restart this machine as keelson upgrade --all, reconfigure --all or reboot --all has ordered, and take that
back if it does not come up. The agent runs this command.\n\n${flagsHelp(rootFlag)}`,
  flags: rootFlag,
  run: async (argv, context) => {
    const files = machineFiles(readWords(rootFlag, argv, 0).values.root);
    const say = (text: string): void => context.out(`${new Date().toISOString()} ${text}\n`);
    const { state, message } = await applyChangeRequest(files, say);
    say(message === undefined ? state : `${state}: ${message}`);
    return state === "done" ? 0 : 1;
  },
};
