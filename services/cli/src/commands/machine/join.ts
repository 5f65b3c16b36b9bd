// `keelson join`: adds this machine to a cluster.
import { AppError } from "@keelson/base";
import { roleNames } from "@keelson/lifecycle";
import { joinCluster, joinFlags, joinRequest, machineFiles, readRequest } from "@keelson/machine";
import { flagsHelp } from "@keelson/process";
import type { Command } from "../../command.ts";

export const joinCommand: Command = {
  name: "join",
  summary: "join this machine to a cluster, as a control plane, a worker, a store member or a standby",
  help: `keelson join HOST:PORT: join a cluster, using the command that keelson init printed. With --certificate-key this machine becomes
a control plane, otherwise a worker. With --store-only as well, it runs only a store member. With --standby it keeps a replica of the
store for keelson takeover. The command succeeds when the Node is Ready or the store-only member votes, and is rolled back if it fails.
If it is interrupted, run it again.

${flagsHelp(joinFlags)}`,
  flags: joinFlags,
  run: async (argv, context) => {
    const { values, positional, warnings } = readRequest(joinFlags, argv, context.env);
    for (const warning of warnings) context.err(`${warning}\n`);
    const skipped = values["skip-phases"];
    const unknown = skipped.find((phase) => phase !== "preflight");
    if (unknown !== undefined)
      throw new AppError("cli.usage", `--skip-phases: join can only skip preflight, not ${unknown}`);
    const say = (phase: string, text: string): void => {
      if (!values.json) context.out(`[${phase}] ${text}\n`);
    };
    const request = joinRequest(values, positional, machineFiles(values.root), say);
    if (values["dry-run"]) {
      context.out(`${JSON.stringify(request.machine, null, 2)}\n`);
      return 0;
    }
    const {
      name,
      role,
      isStandby = false,
    } = await joinCluster(skipped.includes("preflight") ? { ...request, ignored: ["all"] } : request);
    context.out(
      values.json
        ? `${JSON.stringify({ name, role: isStandby ? "standby" : role })}\n`
        : `\n${name} has joined the cluster as a ${isStandby ? "standby" : roleNames[role]}, and ${role === "store" ? "its member votes" : "is Ready"}.\n`,
    );
    return 0;
  },
};
