// Flags of keelson-dns.
import { ipFamily, parseCidr } from "@keelson/api";
import { nodeProxyAddressOf, nodeProxyFlags } from "@keelson/avoided-nodes";
import type { DatagramPeer } from "@keelson/ports";
import { clientFlags, parseClientFlags } from "@keelson/control";
import { flagsHelp, type FlagSpec } from "@keelson/process";
import { serversMax } from "./limits.ts";
import { parseServer } from "./servers.ts";

const spec = {
  ...clientFlags,
  "listen-address": { kind: "string", default: "127.0.0.1", help: "IP address to listen on, for UDP and TCP" },
  port: { kind: "int", default: 53, min: 0, max: 65_535, help: "port to listen on; 0 picks a free one" },
  "advertise-address": {
    kind: "string",
    default: undefined,
    help: "IP address at which nodes and pods reach this process; if set, it is published as an endpoint of Service kube-dns",
  },
  "cluster-dns": {
    kind: "string",
    default: undefined,
    help: "cluster IP of Service kube-dns (default: allocated by the API server)",
  },
  "cluster-domain": { kind: "string", default: "cluster.local", help: "DNS domain of the cluster" },
  "cluster-cidr": { kind: "list", default: [], help: "address ranges of the cluster's pods, which are answered" },
  "allow-from": {
    kind: "list",
    default: [],
    help: "further address ranges that are answered, besides this host and the cluster's nodes and pods",
  },
  "pods-kubeconfig": {
    kind: "string",
    default: undefined,
    help: "kubeconfig that may watch pods, for those whose addresses are in no pod CIDR (default: --kubeconfig)",
  },
  forward: {
    kind: "list",
    default: ["/etc/resolv.conf"],
    help: "upstream servers for names outside the cluster: addresses with optional ports, a resolv.conf file, or none",
  },
  ...nodeProxyFlags,
} as const satisfies FlagSpec;

export type DnsConfig = {
  readonly kubeconfigFile: string;
  readonly nodeProxyAddress?: string | undefined;
  readonly listenAddress: string;
  readonly port: number;
  readonly advertiseAddress: string | undefined;
  readonly clusterDns: string | undefined;
  readonly clusterDomain: string;
  /** The clients that are answered besides those that the API shows. */
  readonly allowedCidrs: readonly string[];
  readonly podsKubeconfigFile: string | undefined;
  /** The upstream servers. If undefined, queries for names outside the cluster are refused. */
  readonly forward: { readonly file: string } | { readonly servers: readonly DatagramPeer[] } | undefined;
};

export const dnsHelp = `keelson-dns: the cluster's DNS server.

${flagsHelp(spec)}`;

export type DnsConfigResult =
  | { readonly ok: true; readonly config: DnsConfig; readonly warnings: readonly string[] }
  | { readonly ok: false; readonly problems: readonly string[] };

/** Parses flags and environment variables, and reports all problems together. */
export function parseDnsConfig(argv: readonly string[], env: Readonly<Record<string, string>>): DnsConfigResult {
  const flags = parseClientFlags(spec, { argv, env });
  if (!flags.ok) return flags;
  const { values, kubeconfigFile, problems } = flags;
  for (const name of ["listen-address", "advertise-address", "cluster-dns"] as const) {
    const address = values[name];
    if (address !== undefined && ipFamily(address) === undefined)
      problems.push(`--${name} must be an IP address, not "${address}"`);
  }
  const clusterDomain = values["cluster-domain"].toLowerCase().replace(/\.$/, "");
  if (
    clusterDomain.length > 120 ||
    !/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?(\.[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?)*$/.test(clusterDomain)
  )
    problems.push(`--cluster-domain must be a domain such as cluster.local, not "${values["cluster-domain"]}"`);
  for (const name of ["cluster-cidr", "allow-from"] as const)
    for (const cidr of values[name].filter((one) => parseCidr(one) === undefined))
      problems.push(`--${name} must be address ranges such as 192.0.2.0/24, not "${cidr}"`);
  const forward = parseForward(values.forward, problems);
  const nodeProxyAddress = nodeProxyAddressOf(values, problems);
  if (problems.length > 0) return { ok: false, problems };
  return {
    ok: true,
    warnings: flags.warnings,
    config: {
      kubeconfigFile,
      nodeProxyAddress,
      listenAddress: values["listen-address"],
      port: values.port,
      advertiseAddress: values["advertise-address"],
      clusterDns: values["cluster-dns"],
      clusterDomain,
      allowedCidrs: [...values["cluster-cidr"], ...values["allow-from"]],
      podsKubeconfigFile: values["pods-kubeconfig"],
      forward,
    },
  };
}

function parseForward(items: readonly string[], problems: string[]): DnsConfig["forward"] {
  const [first = "none"] = items;
  if (items.length <= 1 && first === "none") return undefined;
  if (items.length === 1 && first.startsWith("/")) return { file: first };
  if (items.length > serversMax) problems.push(`--forward takes up to ${serversMax} servers`);
  const servers = items.flatMap((text) => {
    const server = parseServer(text);
    if (server === undefined) problems.push(`--forward must be an IP address, a file or none, not "${text}"`);
    return server ?? [];
  });
  return { servers };
}
