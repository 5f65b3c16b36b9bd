// `--discovery-srv`: takes the initial members from DNS instead of `--initial-cluster`. Only a member without data
// queries it.
import { AppError, messageOf } from "@keelson/base";
import type { Names } from "@keelson/ports";
import { parseStoreUrl } from "@keelson/replication";
import type { StoreConfig } from "../config.ts";
import type { ClusterEntry } from "../urls.ts";

export type SrvDiscovery = {
  readonly domain: string;
  /** The suffix that selects one of several clusters in the domain; empty when there is only one. */
  readonly name: string;
};

const schemes = [
  { service: "etcd-server-ssl", scheme: "https" },
  { service: "etcd-server", scheme: "http" },
] as const;

/**
 * The members, and this member's URLs among them, which are matched by address as in etcd. Rejects with AppError
 * `store.not-discovered`.
 */
export async function discoverMembers(
  names: Names,
  { domain, name }: SrvDiscovery,
  config: Pick<StoreConfig, "name" | "advertisePeerUrls">,
): Promise<Pick<StoreConfig, "initialCluster" | "advertisePeerUrls">> {
  const own = new Set((await Promise.all(config.advertisePeerUrls.map((url) => resolvedAddresses(names, url)))).flat());
  const problems: string[] = [];
  const urls: string[] = [];
  for (const { service, scheme } of schemes) {
    const record = `_${service}${name === "" ? "" : `-${name}`}._tcp.${domain}`;
    try {
      for (const { host, port } of await names.services(record)) urls.push(`${scheme}://${host}:${port}`);
    } catch (error) {
      problems.push(messageOf(error));
    }
  }
  if (urls.length === 0) throw undiscovered(`no members: ${problems.join("; ")}`);
  const members = await Promise.all(
    urls.map(async (url): Promise<ClusterEntry> => {
      const isOwn = (await resolvedAddresses(names, url)).some((place) => own.has(place));
      return { name: isOwn ? config.name : url, peerUrls: [url] };
    }),
  );
  const advertisePeerUrls = members.filter((member) => member.name === config.name).flatMap(({ peerUrls }) => peerUrls);
  if (advertisePeerUrls.length === 0) {
    const wanted = config.advertisePeerUrls.join(",");
    throw undiscovered(
      `none of the members (${urls.join(", ")}) is this one: --initial-advertise-peer-urls is ${wanted}`,
    );
  }
  const others = members.filter((member) => member.name !== config.name);
  return { initialCluster: [{ name: config.name, peerUrls: advertisePeerUrls }, ...others], advertisePeerUrls };
}

/** Scheme, addresses and port of a URL. */
export async function resolvedAddresses(names: Names, url: string): Promise<string[]> {
  const { address = "", secure = false } = parseStoreUrl(url) ?? {};
  const colon = address.lastIndexOf(":");
  const host = address.slice(0, colon).replace(/^\[|\]$/g, "");
  const place = (at: string): string => `${secure ? "https" : "http"} ${at} ${address.slice(colon + 1)}`;
  try {
    return (await names.addresses(host)).map(place);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return [place(host)];
  }
}

function undiscovered(problem: string): AppError {
  return new AppError("store.not-discovered", `--discovery-srv: ${problem}`);
}
