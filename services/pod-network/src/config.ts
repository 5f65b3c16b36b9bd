// Flags of keelson-pod-network.
import { ipFamily, isCidr, isOneCidrPerFamily } from "@keelson/api";
import { clientFlags, parseClientFlags } from "@keelson/control";
import { flagsHelp, type FlagSpec } from "@keelson/process";
import { defaultRunDir } from "./cni-file.ts";

const spec = {
  ...clientFlags,
  "node-name": { kind: "string", default: undefined, help: "name of this machine's Node (default: the hostname)" },
  "node-ip": {
    kind: "string",
    default: undefined,
    help: "IPv4 address at which other nodes reach this machine (default: the Node's InternalIP)",
  },
  "pod-cidr": {
    kind: "string",
    default: undefined,
    help: "pod CIDR, or one of each family, to use until the Node has spec.podCIDR",
  },
  "cluster-cidr": {
    kind: "list",
    default: [],
    help: "pod CIDRs of the cluster; pod traffic to them is not masqueraded",
  },
  "cni-conf-dir": {
    kind: "string",
    default: "/etc/cni/net.d",
    help: "directory from which the container runtime reads its CNI configuration",
  },
  "cni-bin-dir": {
    kind: "string",
    default: "/usr/lib/cni",
    help: "directory of the CNI plug-in portmap, which restores host ports; /usr/libexec/cni and /opt/cni/bin are tried next",
  },
  "cni-data-dir": {
    kind: "string",
    default: "/var/lib/cni/networks",
    help: "directory in which pod IP allocations are stored",
  },
  "run-dir": {
    kind: "string",
    default: defaultRunDir,
    help: "directory of the CNI configuration to which --cni-conf-dir links; a reboot must empty it",
  },
  mode: {
    kind: "string",
    default: "auto",
    oneOf: ["auto", "routes", "vxlan"],
    help: "how to reach pods on other nodes; auto uses direct routes within the node's subnet and VXLAN otherwise",
  },
  encryption: {
    kind: "string",
    default: "none",
    oneOf: ["none", "wireguard"],
    help: "wireguard: reach pods on other nodes only through WireGuard, whatever --mode says; needs --cluster-cidr",
  },
  cleanup: {
    kind: "bool",
    default: false,
    help: "remove everything that this program created on this machine, and exit",
  },
} as const satisfies FlagSpec;

export type PodNetworkConfig = {
  readonly kubeconfigFile: string;
  /** Undefined: the host's name. */
  readonly nodeName: string | undefined;
  readonly nodeIp: string | undefined;
  /** Separated by a comma if there are two. */
  readonly podCidr: string | undefined;
  readonly clusterCidrs: readonly string[];
  readonly cniConfDir: string;
  readonly cniBinDir: string;
  readonly cniDataDir: string;
  readonly runDir?: string;
  readonly mode: "auto" | "routes" | "vxlan";
  /** Absent: none. */
  readonly encryption?: "wireguard";
  readonly cleanup: boolean;
};

export const podNetworkHelp = `keelson-pod-network: sets up pod networking on one node: routes, VXLAN or WireGuard, masquerading and NetworkPolicy.

${flagsHelp(spec)}`;

export type PodNetworkConfigResult =
  | { readonly ok: true; readonly config: PodNetworkConfig; readonly warnings: readonly string[] }
  | { readonly ok: false; readonly problems: readonly string[] };

/** Parses flags and environment variables, and reports all problems together. */
export function parsePodNetworkConfig(
  argv: readonly string[],
  env: Readonly<Record<string, string>>,
): PodNetworkConfigResult {
  const flags = parseClientFlags(spec, { argv, env }, (values) => !values.cleanup);
  if (!flags.ok) return flags;
  const { values, kubeconfigFile, problems } = flags;
  if (values["node-ip"] !== undefined && ipFamily(values["node-ip"]) !== 4)
    problems.push(`--node-ip must be an IPv4 address, not "${values["node-ip"]}"`);
  const podCidr = values["pod-cidr"];
  const podCidrs = podCidr?.split(",");
  if (podCidrs !== undefined && !(isOneCidrPerFamily(podCidrs) && podCidrs.some((cidr) => !cidr.includes(":"))))
    problems.push(`--pod-cidr must be an IPv4 CIDR such as 10.244.0.0/24, or one of each family, not "${podCidr}"`);
  for (const cidr of values["cluster-cidr"])
    if (!isCidr(cidr)) problems.push(`--cluster-cidr must be a CIDR such as 10.244.0.0/16, not "${cidr}"`);
  if (values.encryption === "wireguard" && values["cluster-cidr"].length === 0)
    problems.push("--encryption=wireguard needs --cluster-cidr, the addresses that must not be sent to in clear text");
  if (!values["run-dir"].startsWith("/")) problems.push("--run-dir must be an absolute path");
  if (problems.length > 0) return { ok: false, problems };
  return {
    ok: true,
    warnings: flags.warnings,
    config: {
      kubeconfigFile,
      nodeName: values["node-name"]?.toLowerCase(),
      nodeIp: values["node-ip"],
      podCidr,
      clusterCidrs: values["cluster-cidr"],
      cniConfDir: values["cni-conf-dir"],
      cniBinDir: values["cni-bin-dir"],
      cniDataDir: values["cni-data-dir"],
      runDir: values["run-dir"],
      mode: values.mode as PodNetworkConfig["mode"],
      ...(values.encryption === "wireguard" && { encryption: "wireguard" }),
      cleanup: values.cleanup,
    },
  };
}
