// `keelson join`: the line that `keelson init` printed.
import { joinCluster, joinFlags, joinRequest, machineFiles, readRequest } from "@keelson/machine";
import { flagsHelp } from "@keelson/process";
import type { Command } from "../../command.ts";

export const joinCommand: Command = {
  name: "join",
  summary: "make this machine a part of a cluster on several",
  help: `keelson join HOST:PORT: join a cluster, with the line that keelson init printed there. With --certificate-key this machine
becomes a control plane, without it a worker. It succeeds when the Node is Ready; after a failure the machine is as it
was. After an interruption, type it again.

${flagsHelp(joinFlags)}`,
  flags: joinFlags,
  run: async (argv, context) => {
    const { values, positional, warnings } = readRequest(joinFlags, argv, context.env);
    for (const warning of warnings) context.err(`${warning}\n`);
    const skipped = values["skip-phases"];
    for (const name of skipped.filter((phase) => phase !== "preflight"))
      context.err(`--skip-phases: join can only skip preflight, so ${name} has no effect\n`);
    const say = (phase: string, text: string): void => {
      if (!values.json) context.out(`[${phase}] ${text}\n`);
    };
    const request = joinRequest(values, positional, machineFiles(values.root), say);
    if (values["dry-run"]) {
      context.out(`${JSON.stringify(request.machine, null, 2)}\n`);
      return 0;
    }
    const { name, role } = await joinCluster(
      skipped.includes("preflight") ? { ...request, ignored: ["all"] } : request,
    );
    context.out(
      values.json
        ? `${JSON.stringify({ name, role })}\n`
        : `\n${name} has joined the cluster as a ${role === "worker" ? role : "control plane"}, and is Ready.\n`,
    );
    return 0;
  },
};
