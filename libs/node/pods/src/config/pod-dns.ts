// A pod's DNS configuration: combines `dnsPolicy` and `dnsConfig` with the cluster's and the node's settings, as
// upstream does.
import type { Pod } from "@keelson/api";

/** The lines of a resolv.conf(5). */
export type DnsSettings = {
  readonly servers: readonly string[];
  readonly searches: readonly string[];
  /** `name` or `name:value`. */
  readonly options: readonly string[];
};

export type PodDnsInput = {
  /** The cluster DNS servers; if empty, pods use the node's. */
  readonly servers: readonly string[];
  readonly domain: string;
  readonly node: DnsSettings;
};

export const noDns: DnsSettings = { servers: [], searches: [], options: [] };

/** Resolver limits; entries beyond them are dropped. */
const serversMax = 3;
const searchesMax = 32;
const searchCharactersMax = 2_048;

export function podDns(pod: Pod, input: PodDnsInput): DnsSettings {
  const base = baseOf(pod, input);
  const { nameservers = [], searches = [], options = [] } = pod.spec?.dnsConfig ?? {};
  const own = options.map(({ name = "", value = "" }) => (value === "" ? name : `${name}:${value}`));
  return {
    servers: unique([...base.servers, ...nameservers]).slice(0, serversMax),
    searches: fitting(unique([...base.searches, ...searches])),
    options: [...new Map([...base.options, ...own].map((option) => [option.split(":")[0], option])).values()],
  };
}

/** The message of a DNSConfigForming Event, if name servers beyond the resolver's limit are dropped. */
export function dnsWarning(pod: Pod, input: PodDnsInput): string | undefined {
  const servers = unique([...baseOf(pod, input).servers, ...(pod.spec?.dnsConfig?.nameservers ?? [])]);
  if (servers.length <= serversMax) return undefined;
  const applied = servers.slice(0, serversMax).join(" ");
  return `Nameserver limits were exceeded, some nameservers have been omitted, the applied nameserver line is: ${applied}`;
}

function baseOf({ metadata, spec }: Pod, { servers, domain, node }: PodDnsInput): DnsSettings {
  const { dnsPolicy = "ClusterFirst", hostNetwork = false } = spec ?? {};
  if (dnsPolicy === "None") return noDns;
  const usesClusterDns = dnsPolicy === "ClusterFirstWithHostNet" || (dnsPolicy === "ClusterFirst" && !hostNetwork);
  if (!usesClusterDns || servers.length === 0) return node;
  // Short names are looked up in the pod's namespace first.
  const services = `svc.${domain}`;
  const searches = [`${metadata?.namespace ?? ""}.${services}`, services, domain, ...node.searches];
  return { servers, searches, options: ["ndots:5"] };
}

/** Parses a resolv.conf as resolvers do: the last `search` wins, and unknown lines are ignored. */
export function parseResolvConf(text: string): DnsSettings {
  const servers: string[] = [];
  const options: string[] = [];
  let searches: readonly string[] = [];
  for (const line of text.split("\n")) {
    const [keyword, ...values] = line.trim().split(/\s+/);
    if (keyword === "nameserver" && values[0] !== undefined) servers.push(values[0]);
    else if (keyword === "search")
      searches = values.map((domain) => (domain === "." ? domain : domain.replace(/\.$/, "")));
    else if (keyword === "options") options.push(...values);
  }
  return { servers, searches, options };
}

function unique(values: readonly string[]): readonly string[] {
  return [...new Set(values)];
}

function fitting(searches: readonly string[]): readonly string[] {
  let length = -1;
  return searches.slice(0, searchesMax).filter((domain) => (length += domain.length + 1) <= searchCharactersMax);
}
