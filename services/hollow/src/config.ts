// Flags of keelson-hollow, which runs either as a CRI runtime for kubelets or as a fleet of simulated nodes.
import { flagsHelp, type FlagSpec, type FlagValues, parseFlags } from "@keelson/process";
import { nodesWithin } from "./nodes/fleet-nodes.ts";
import type { FleetConfig } from "./nodes/fleet.ts";
import { parseCidr } from "./runtime/addresses.ts";

const spec = {
  listen: {
    kind: "list",
    default: [],
    help: "unix:///path of a node's CRI socket; repeat it for several nodes in one process",
  },
  "pod-cidr": {
    kind: "list",
    default: [],
    help: "pod CIDR of each node, in the order of --listen (default 10.244.N.0/24)",
  },
  "pull-delay": { kind: "duration", default: 50, help: "how long pulling an image takes" },
  "sandbox-delay": { kind: "duration", default: 10, help: "how long setting up a sandbox takes" },
  "start-delay": { kind: "duration", default: 10, help: "how long starting a container takes" },
  "stop-delay": { kind: "duration", default: 20, help: "how long a graceful container stop takes" },
  nodes: {
    kind: "int",
    default: 0,
    min: 0,
    max: 10_000,
    help: "simulate this many nodes without kubelets, instead of --listen; logs and exec are not available",
  },
  kubeconfig: {
    kind: "string",
    default: undefined,
    env: "KUBECONFIG",
    help: "kubeconfig file for --nodes; rotated credentials are reloaded",
  },
  "first-node": { kind: "int", default: 1, min: 1, help: "index of the first of --nodes, which are named node-N" },
  "nodes-file": {
    kind: "string",
    default: undefined,
    help: "JSON list of {name, capacity} that replaces the name and size of node-1, node-2 and so on",
  },
  "cluster-cidr": {
    kind: "string",
    default: "10.128.0.0/9",
    help: "CIDR range for the pods of --nodes; each node gets a /24",
  },
  "node-lease-duration": {
    kind: "int",
    default: 40,
    min: 4,
    help: "Lease duration of --nodes in seconds; Leases are renewed at a quarter of it",
  },
  "max-pods": { kind: "int", default: 110, min: 0, max: 250, help: "maximum number of pods on each of --nodes" },
  "write-logs": { kind: "bool", default: true, help: "write container logs to the paths that the kubelet specifies" },
} as const satisfies FlagSpec;

export type HollowNodeConfig = { readonly address: string; readonly podCidr: string };

export type HollowConfig = {
  readonly nodes: readonly HollowNodeConfig[];
  readonly pullDelayMs: number;
  readonly sandboxDelayMs: number;
  readonly startDelayMs: number;
  readonly stopDelayMs: number;
  readonly writeLogs: boolean;
  /** Set to simulate a fleet of nodes; if undefined, serve a runtime for each of `nodes`. */
  readonly fleet?: FleetConfig | undefined;
};

export const hollowHelp = `keelson-hollow: a simulated container runtime (CRI v1 over unix sockets), or a fleet of simulated nodes.

${flagsHelp(spec)}`;

export type HollowConfigResult =
  | { readonly ok: true; readonly config: HollowConfig; readonly warnings: readonly string[] }
  | { readonly ok: false; readonly problems: readonly string[] };

export function parseHollowConfig(argv: readonly string[], env: Readonly<Record<string, string>>): HollowConfigResult {
  const flags = parseFlags(spec, { argv, env });
  if (!flags.ok) return flags;
  const { values } = flags;
  const problems = flags.positional.map((argument) => `unexpected argument: ${argument}`);
  const fleet = values.nodes === 0 ? undefined : fleetOf(values);
  if (fleet?.kubeconfigFile === "") problems.push("--nodes needs --kubeconfig");
  if (fleet === undefined && values.listen.length === 0) problems.push("--listen or --nodes is required");
  if (fleet !== undefined && values.listen.length > 0) problems.push("--listen and --nodes are mutually exclusive");
  if (fleet !== undefined && fleet.first + fleet.count - 1 > nodesWithin(fleet.clusterCidr))
    problems.push(`--cluster-cidr is too small to give each node a /24: "${fleet.clusterCidr}"`);
  for (const address of values.listen)
    if (!address.startsWith("unix:")) problems.push(`--listen must be unix:///path, not "${address}"`);
  const cidrs = values["pod-cidr"];
  for (const cidr of cidrs)
    if ((parseCidr(cidr)?.prefix ?? 99) > 29)
      problems.push(`--pod-cidr must be an IPv4 range of at most /29, not "${cidr}"`);
  if (cidrs.length > 0 && cidrs.length !== values.listen.length)
    problems.push(`--pod-cidr was given ${cidrs.length} times, --listen ${values.listen.length} times`);
  if (problems.length > 0) return { ok: false, problems };
  const nodes = values.listen.map((address, i) => ({ address, podCidr: cidrs[i] ?? `10.244.${(i + 1) % 256}.0/24` }));
  return {
    ok: true,
    warnings: flags.warnings,
    config: {
      nodes,
      pullDelayMs: values["pull-delay"],
      sandboxDelayMs: values["sandbox-delay"],
      startDelayMs: values["start-delay"],
      stopDelayMs: values["stop-delay"],
      writeLogs: values["write-logs"],
      fleet,
    },
  };
}

function fleetOf(values: FlagValues<typeof spec>): FleetConfig {
  return {
    kubeconfigFile: values.kubeconfig ?? "",
    count: values.nodes,
    first: values["first-node"],
    nodesFile: values["nodes-file"],
    clusterCidr: values["cluster-cidr"],
    leaseSeconds: values["node-lease-duration"],
    podsMax: values["max-pods"],
  };
}
