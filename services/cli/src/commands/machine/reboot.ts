// `keelson reboot --all`: reboots every machine in turn, or runs a command of the operator's on each.
import { rootFlag } from "@keelson/machine";
import { type FlagSpec, flagsHelp } from "@keelson/process";
import { usageError } from "../../arguments.ts";
import type { Command } from "../../command.ts";
import { readWords } from "./machine.ts";
import { checkMinReady, rolloutFlags, runRollout } from "./rollout.ts";

const flags = {
  ...rootFlag,
  all: { kind: "bool", default: false, help: "required: reboot all machines; run it as root on a control plane" },
  command: {
    kind: "string",
    default: undefined,
    help: "shell command to run as root on each machine in place of systemctl reboot; it may or may not reboot",
  },
  skip: { kind: "list", default: [], help: "machines to leave as they are" },
  drain: { kind: "bool", default: true, help: "evict each node's pods first" },
  "min-ready": { ...rolloutFlags["min-ready"], help: "how long a machine must be healthy before the next one begins" },
  timeout: { ...rolloutFlags.timeout, help: "how long to wait for a drain, or for machines to be healthy" },
  "dry-run": { kind: "bool", default: false, help: "check the machines and print their order, and change nothing" },
  cancel: { kind: "bool", default: false, help: "give up the unfinished reboot, and uncordon its Node" },
} as const satisfies FlagSpec;

export const rebootCommand: Command = {
  name: "reboot",
  summary: "reboot all machines in turn, or run a command on each",
  help: `keelson reboot --all: drain and reboot one machine at a time, and wait until it is healthy before the next. A store member goes down
only while the others keep the quorum. This machine is last, and finishes by itself after its boot. After an interruption, run the
command again.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, context) => {
    const { values, given } = readWords(flags, argv, 0);
    const { all, command, cancel } = values;
    if (!all) throw usageError("keelson reboot needs --all; to reboot one machine, drain it and use systemctl reboot");
    if (command?.trim() === "") throw usageError("--command is empty");
    const other = ["command", "drain", "min-ready", "timeout"].find((name) => given.has(name));
    if (cancel && other !== undefined) throw usageError(`--cancel takes no --${other}`);
    checkMinReady(values["min-ready"]);
    const change = { kind: "reboot", ...(command !== undefined && { command }) } as const;
    return await runRollout({ kind: "reboot", values, change: cancel ? undefined : change }, context);
  },
};
