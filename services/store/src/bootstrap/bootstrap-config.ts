// The flags that name a cluster's initial members. As in etcd they count only at a member's first start, so their
// problems are recorded here and reported then.
import { parseStoreUrl } from "@keelson/replication";
import type { StoreFlagValues } from "../flags.ts";
import { type ClusterEntry, parseInitialCluster, parseUrls } from "../urls.ts";
import type { SrvDiscovery } from "./srv-discovery.ts";
import type { TokenDiscovery } from "./token-discovery.ts";

export type BootstrapConfig = {
  readonly advertisePeerUrls: readonly string[];
  /** Only this member when one of the discovery methods is set. */
  readonly initialCluster: readonly ClusterEntry[];
  /** Why `initialCluster` cannot start a member without data. */
  readonly initialClusterProblems: readonly string[];
  readonly token: string;
  readonly discovery: SrvDiscovery | undefined;
  readonly tokenDiscovery: TokenDiscovery | undefined;
};

const defaultPeerUrl = "http://localhost:2380";
/** etcd's default, which it replaces when the member has a name or a peer URL of its own. */
const defaultInitialCluster = `default=${defaultPeerUrl}`;

export function bootstrapConfig(values: StoreFlagValues, problems: string[]): BootstrapConfig {
  const { name, "discovery-srv": domain } = values;
  const asked = values["initial-advertise-peer-urls"];
  const isReplaced =
    values["initial-cluster"].join() === defaultInitialCluster && (name !== "default" || asked.length > 0);
  const items = isReplaced ? [] : values["initial-cluster"];
  const methods = [
    ...(domain === undefined ? [] : ["--discovery-srv"]),
    ...(values["discovery-endpoints"].length === 0 ? [] : ["--discovery-endpoints"]),
    ...(items.length === 0 ? [] : ["--initial-cluster"]),
  ];
  if (methods.length > 1) problems.push(`${methods.join(" and ")} cannot be given together`);
  const initialClusterProblems: string[] = [];
  const listed = parseInitialCluster(items, initialClusterProblems);
  const own = listed.find((entry) => entry.name === name);
  if (listed.length > 0 && own === undefined)
    initialClusterProblems.push(
      `--name ${name} is not in --initial-cluster (${listed.map((entry) => entry.name).join(", ")})`,
    );
  const urls = [asked, own?.peerUrls ?? [], values["listen-peer-urls"]].find(({ length }) => length > 0) ?? [
    defaultPeerUrl,
  ];
  const advertisePeerUrls = parseUrls("initial-advertise-peer-urls", urls, problems).map(({ text }) => text);
  const tokenDiscovery = tokenDiscoveryOf(values, problems);
  return {
    advertisePeerUrls,
    initialCluster: listed.length > 0 ? listed : [{ name, peerUrls: advertisePeerUrls }],
    initialClusterProblems,
    token: tokenDiscovery?.token ?? values["initial-cluster-token"],
    discovery: domain === undefined ? undefined : { domain, name: values["discovery-srv-name"] },
    tokenDiscovery,
  };
}

function tokenDiscoveryOf(values: StoreFlagValues, problems: string[]): TokenDiscovery | undefined {
  const { "discovery-token": token, "discovery-endpoints": texts } = values;
  if (token === undefined && texts.length === 0) return undefined;
  if (token === undefined || texts.length === 0) {
    problems.push("--discovery-token and --discovery-endpoints must be given together");
    return undefined;
  }
  const { "discovery-cacert": caFile, "discovery-cert": certFile, "discovery-key": keyFile } = values;
  const isUnverified = values["discovery-insecure-skip-tls-verify"];
  const wantsTls =
    (caFile ?? certFile ?? keyFile) !== undefined || isUnverified || !values["discovery-insecure-transport"];
  const urls = texts.map((text) => (parseStoreUrl(text) === undefined ? `http${wantsTls ? "s" : ""}://${text}` : text));
  const { "discovery-user": name, "discovery-password": password = "" } = values;
  return {
    token,
    endpoints: parseUrls("discovery-endpoints", urls, problems),
    tls: { caFile, certFile, keyFile, isUnverified },
    user: name === undefined ? undefined : { name, password },
    requestTimeoutMs: values["discovery-request-timeout"],
  };
}
