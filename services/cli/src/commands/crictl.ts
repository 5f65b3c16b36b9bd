// `keelson crictl …`: crictl from PATH, on a node and with the socket of its container runtime.
import { AppError } from "@keelson/base";
import { askControl, type ClusterReport, layoutOf } from "@keelson/supervisor";
import type { Command } from "../command.ts";
import { dataDirFlag } from "./running.ts";
import { execute, takeDataDir } from "./tools.ts";

export const crictlCommand: Command = {
  name: "crictl",
  summary: "run crictl against a node's container runtime",
  help: "keelson crictl [--data-dir DIR] [NODE] ARGS…: run crictl from PATH on this machine, or on a node of a local cluster.",
  flags: dataDirFlag,
  isTool: () => true,
  run: async (argv, context) => {
    const { dataDir, rest } = takeDataDir(argv);
    const report = (await askControl(layoutOf(dataDir).controlSocket, "GET", "/cluster")) as ClusterReport;
    const [program = "", ...words] = crictlCommandLine(report, rest);
    return execute(program, words, context.env);
  },
};

/** A local cluster's node has its runtime at containerd's usual path. */
const nodeSocket = "/run/containerd/containerd.sock";

function crictlCommandLine(
  { nodes, processes }: Pick<ClusterReport, "nodes" | "processes">,
  args: readonly string[],
): readonly string[] {
  const named = nodes.find(({ name }) => name === args[0]);
  const node = named ?? (nodes.length === 1 ? nodes[0] : undefined);
  if (node === undefined) throw new AppError("cli.usage", "name a node first, as in: keelson crictl node-1 ps");
  if (node.runtime === "hollow" || !node.on)
    throw new AppError("cli.no-shell", `${node.name} is ${node.on ? "simulated, so it has no containers" : "off"}`);
  const socket = node.enter.length > 0 ? nodeSocket : processes.find(({ kind }) => kind === "runtime")?.address;
  if (socket === undefined)
    throw new AppError("cli.usage", "this machine uses the host's runtime: run crictl itself, with that socket");
  const endpoints = ["runtime", "image"].map((service) => `--${service}-endpoint=unix://${socket}`);
  return [...node.enter, "crictl", ...endpoints, ...args.slice(named === undefined ? 0 : 1)];
}
