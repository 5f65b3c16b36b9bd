// `keelson mcp`: reads the user's choices, and hands over to `../mcp/`, which no other command loads.
import { AppError } from "@keelson/base";
import { flagsHelp, type FlagSpec, parseFlags } from "@keelson/process";
import type { Command } from "../command.ts";
import { clusterFlags, recordingFlags } from "../history/history-command.ts";
import { clusterNameOf } from "../history/kubeconfig.ts";
import { printable } from "../history/output.ts";
import type { Settings } from "../mcp/session.ts";

const flags = {
  "allow-undo": {
    kind: "bool",
    default: false,
    help: "add the tool undo, which applies only a plan that it has shown",
  },
  logs: {
    kind: "string",
    default: "masked",
    oneOf: ["masked", "unmasked", "none"],
    help: "how why quotes logs: masked hides the values of the pod's Secrets, and needs permission to get them; unmasked; none",
  },
  "data-dir": clusterFlags["data-dir"],
  kubeconfig: clusterFlags.kubeconfig,
  context: clusterFlags.context,
  as: clusterFlags.as,
  ...recordingFlags,
} as const satisfies FlagSpec;

/** Serves `why`, `log`, `diff`, `blame` and `plan` as tools, until standard input closes. */
export const mcpCommand: Command = {
  name: "mcp",
  summary: "serve why, log, diff, blame and plan to an AI agent, over the Model Context Protocol",
  help: `keelson mcp

The agent's client starts it, and talks to it on standard input and output. It uses your kubeconfig, and stays with the context that is
current when it starts. Without --allow-undo it changes nothing.

${flagsHelp(flags)}`,
  flags,
  run: async (argv, { env, problem }) => {
    const parsed = parseFlags(flags, { argv });
    if (!parsed.ok || parsed.positional.length > 0)
      throw new AppError("cli.usage", [...(parsed.ok ? [] : parsed.problems), "usage: keelson mcp [flags]"].join("; "));
    const { "data-dir": dataDir, kubeconfig, as, recording, "recording-ca-file": caFile } = parsed.values;
    if (recording === undefined && caFile !== undefined)
      throw new AppError("cli.usage", "--recording-ca-file needs --recording");
    if (recording !== undefined && as !== undefined)
      throw new AppError("cli.usage", "--recording cannot be combined with --as");
    // Otherwise `kubectl config use-context` in another terminal would move the agent to another cluster.
    const clusterName = clusterNameOf({ dataDir, kubeconfig, context: parsed.values.context }, env);
    const settings: Settings = {
      env,
      cluster: { "data-dir": dataDir, kubeconfig, context: clusterName.context, as },
      clusterName,
      recording: { recording, "recording-ca-file": caFile },
      logs: parsed.values.logs as Settings["logs"],
      allowsUndo: parsed.values["allow-undo"],
    };
    const { serveTools } = await import("../mcp/server.ts");
    await serveTools(settings, (error) => problem(printable(error.message)));
    return 0;
  },
};
