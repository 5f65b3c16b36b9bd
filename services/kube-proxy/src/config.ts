// Flags of keelson-proxy: upstream's names for what is shared.
import { isCidr } from "@keelson/api";
import { formatDuration, messageOf } from "@keelson/base";
import { clientFlags, parseClientFlags } from "@keelson/control";
import { type ComponentDescription, flagsHelp, type FlagSpec, flagTexts, type FlagValues } from "@keelson/process";
import { readProxyFile, type FileSettings, type LoadFile } from "./config-file.ts";
import type { ProxyMode } from "./forwarder.ts";
import { resetAfterMsDefault, resetAfterMsMin } from "./reachability/limits.ts";

const spec = {
  config: { kind: "string", default: undefined, help: "KubeProxyConfiguration file; flags take precedence over it" },
  ...clientFlags,
  "hostname-override": { kind: "string", default: undefined, help: "name of the Node (default: the hostname)" },
  "proxy-mode": {
    kind: "string",
    default: "",
    oneOf: ["", "nftables", "iptables", "userspace"],
    help: "proxy mode: nftables, iptables or userspace; empty selects the first that works",
  },
  "cluster-cidr": {
    kind: "list",
    default: [],
    help: "pod CIDRs of the cluster; traffic to a cluster IP from anywhere else is masqueraded",
  },
  "nodeport-addresses": {
    kind: "list",
    default: [],
    help: "CIDRs of the node addresses that serve node ports, or `primary` for the addresses in the Node object (default: all but loopback)",
  },
  "reserved-ports": {
    kind: "list",
    default: ["2379", "2380", "6443", "10250", "10256"],
    help: "ports that no Service may use on a node's address, by external IP or node port; the API servers' ports are always reserved",
  },
  "masquerade-all": { kind: "bool", default: false, help: "masquerade all traffic to cluster IPs" },
  "iptables-sync-period": {
    kind: "duration",
    default: 30_000,
    help: "interval between checks that the rules are intact, in every mode",
  },
  "healthz-bind-address": {
    kind: "string",
    default: "0.0.0.0:10256",
    help: "host:port that serves /healthz and /livez for load balancers; empty disables it",
  },
  "metrics-bind-address": {
    kind: "string",
    default: "127.0.0.1:10249",
    help: "host:port that serves /metrics, /proxyMode and /reachability; empty disables it",
  },
  "avoid-unreachable-nodes": {
    kind: "bool",
    default: true,
    help: "probe the other nodes, and send no new connections to endpoints on those that do not answer",
  },
  "reachability-state-file": {
    kind: "string",
    default: undefined,
    help: "file that keeps the results of those probes across a restart",
  },
  "reset-connections-after": {
    kind: "duration",
    default: resetAfterMsDefault,
    help: "reset the TCP connections with the pods of an avoided node once it has been silent for this long; 0 disables it",
  },
  cleanup: { kind: "bool", default: false, help: "remove the proxy's rules from this node and exit" },
} as const satisfies FlagSpec;

export type ProxyConfig = {
  /** Empty only with --cleanup. */
  readonly kubeconfigFile: string;
  /** Undefined: the host's name. */
  readonly nodeName: string | undefined;
  /** Undefined: the first that works here. */
  readonly mode: ProxyMode | undefined;
  readonly clusterCidrs: readonly string[];
  /** Prefixes; `primary`: the addresses of the Node object; undefined: all but loopback. */
  readonly nodePortAddresses: readonly string[] | "primary" | undefined;
  readonly reservedPorts: readonly number[];
  readonly masqueradeAll: boolean;
  readonly checkPeriodMs: number;
  /** `host:port`; empty disables it. */
  readonly healthAddress: string;
  readonly metricsAddress: string;
  readonly avoidsUnreachableNodes?: boolean;
  readonly reachabilityStateFile?: string | undefined;
  /** 0 disables the resets. */
  readonly resetAfterMs?: number;
  readonly isCleanup: boolean;
};

export const proxyHelp = `keelson-proxy: forwards Service traffic to endpoints on one node, like kube-proxy.

${flagsHelp(spec)}`;

export type ProxyConfigResult =
  | {
      readonly ok: true;
      readonly config: ProxyConfig;
      readonly warnings: readonly string[];
      readonly description?: ComponentDescription;
    }
  | { readonly ok: false; readonly problems: readonly string[] };

/** Parses flags, environment variables and the configuration file, and reports all problems together. */
export function parseProxyConfig(
  argv: readonly string[],
  env: Readonly<Record<string, string>>,
  load: LoadFile,
): ProxyConfigResult {
  const inFile: string[] = [];
  const file = readFile(argv, load, inFile);
  const flags = parseClientFlags(spec, { argv, env, file: file.values }, ({ cleanup }) => !cleanup);
  if (!flags.ok) return { ok: false, problems: [...inFile, ...flags.problems] };
  const { values, kubeconfigFile } = flags;
  const problems = [...inFile, ...flags.problems];
  const places = values["nodeport-addresses"];
  const isPrimary = places.length === 1 && places[0] === "primary";
  for (const [flag, cidrs] of [
    ["cluster-cidr", values["cluster-cidr"]],
    ["nodeport-addresses", isPrimary ? [] : places],
  ] as const)
    for (const cidr of cidrs) if (!isCidr(cidr)) problems.push(`--${flag} must be like 10.244.0.0/16, not "${cidr}"`);
  for (const flag of ["healthz-bind-address", "metrics-bind-address"] as const)
    if (!/^$|:\d+$/.test(values[flag])) problems.push(`--${flag} must be host:port, not "${values[flag]}"`);
  for (const port of values["reserved-ports"])
    if (!/^[1-9]\d*$/.test(port) || Number(port) > 65_535)
      problems.push(`--reserved-ports must be numbers from 1 to 65535, not "${port}"`);
  const resetAfterMs = values["reset-connections-after"];
  if (resetAfterMs !== 0 && resetAfterMs < resetAfterMsMin)
    problems.push(`--reset-connections-after must be 0, or at least ${resetAfterMsMin / 1_000}s`);
  if (problems.length > 0) return { ok: false, problems };
  return {
    ok: true,
    warnings: [
      ...flags.warnings,
      ...(file.ignored.length === 0 ? [] : [`settings without effect here: ${file.ignored.join(", ")}`]),
    ],
    config: {
      kubeconfigFile,
      nodeName: values["hostname-override"]?.toLowerCase(),
      mode: values["proxy-mode"] === "" ? undefined : (values["proxy-mode"] as ProxyMode),
      clusterCidrs: values["cluster-cidr"],
      nodePortAddresses: isPrimary ? "primary" : places.length === 0 ? undefined : places,
      reservedPorts: values["reserved-ports"].map(Number),
      masqueradeAll: values["masquerade-all"],
      checkPeriodMs: values["iptables-sync-period"],
      healthAddress: values["healthz-bind-address"],
      metricsAddress: values["metrics-bind-address"],
      avoidsUnreachableNodes: values["avoid-unreachable-nodes"],
      reachabilityStateFile: values["reachability-state-file"],
      resetAfterMs,
      isCleanup: values.cleanup,
    },
    description: { component: "kube-proxy", flags: flagTexts(spec, values), configz: configzOf(values) },
  };
}

/** The settings of a KubeProxyConfiguration that have an effect. */
function configzOf(values: FlagValues<typeof spec>): object {
  const rules = { masqueradeAll: values["masquerade-all"], syncPeriod: formatDuration(values["iptables-sync-period"]) };
  return {
    "kubeproxy.config.k8s.io": {
      apiVersion: "kubeproxy.config.k8s.io/v1alpha1",
      kind: "KubeProxyConfiguration",
      clientConnection: { kubeconfig: values.kubeconfig ?? "" },
      hostnameOverride: values["hostname-override"] ?? "",
      mode: values["proxy-mode"],
      clusterCIDR: values["cluster-cidr"].join(","),
      nodePortAddresses: values["nodeport-addresses"],
      healthzBindAddress: values["healthz-bind-address"],
      metricsBindAddress: values["metrics-bind-address"],
      iptables: rules,
      nftables: rules,
    },
  };
}

function readFile(argv: readonly string[], load: LoadFile, problems: string[]): FileSettings {
  const at = argv.findIndex((argument) => /^--?config(=|$)/.test(argument));
  const given = argv[at]?.includes("=") === true ? argv[at]?.replace(/^[^=]*=/, "") : argv[at + 1];
  if (at < 0 || given === undefined) return { values: {}, ignored: [] };
  try {
    return readProxyFile(load(given));
  } catch (error) {
    problems.push(`cannot use --config ${given}: ${messageOf(error)}`);
    return { values: {}, ignored: [] };
  }
}
