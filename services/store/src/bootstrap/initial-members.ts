// Determines the initial members for a member without data: from `--initial-cluster`, DNS or a discovery service.
import { AppError, must } from "@keelson/base";
import type { Names } from "@keelson/ports";
import type { StoreConfig } from "../config.ts";
import type { StoreWorld } from "../world.ts";
import { discoverMembers, resolvedAddresses } from "./srv-discovery.ts";
import { registerAndWait } from "./token-discovery.ts";

/** The configuration with its initial members. Rejects with AppError `store.bad-initial-cluster` or `store.not-discovered`. */
export async function withInitialMembers(world: StoreWorld, config: StoreConfig): Promise<StoreConfig> {
  const { discovery, tokenDiscovery, initialClusterProblems } = config;
  if (initialClusterProblems.length > 0) throw badInitialCluster(initialClusterProblems.join("; "));
  if (discovery !== undefined)
    return {
      ...config,
      ...(await discoverMembers(must(world.names, "a DNS resolver is available"), discovery, config)),
    };
  if (tokenDiscovery !== undefined)
    return { ...config, initialCluster: await registerAndWait(world, tokenDiscovery, config) };
  return { ...config, advertisePeerUrls: await listedPeerUrls(world.names, config) };
}

/**
 * This member's URLs as `--initial-cluster` spells them, because all members derive its id from that spelling. As in
 * etcd, a host name matches its address.
 */
async function listedPeerUrls(names: Names | undefined, config: StoreConfig): Promise<readonly string[]> {
  const { name, advertisePeerUrls: advertised } = config;
  const listed = config.initialCluster.find((entry) => entry.name === name)?.peerUrls ?? [];
  if (config.peerAddressesFile !== undefined || listed.toSorted().join() === advertised.toSorted().join())
    return advertised;
  if (names !== undefined && listed.length === advertised.length) {
    const resolve = (urls: readonly string[]) => Promise.all(urls.map((url) => resolvedAddresses(names, url)));
    const own = new Set((await resolve(advertised)).flat());
    if ((await resolve(listed)).every((addresses) => addresses.some((address) => own.has(address)))) return listed;
  }
  throw badInitialCluster(
    `--initial-cluster has ${name}=${listed.join(",")} but --initial-advertise-peer-urls is ${advertised.join(",")}`,
  );
}

function badInitialCluster(problem: string): AppError {
  return new AppError("store.bad-initial-cluster", problem);
}
