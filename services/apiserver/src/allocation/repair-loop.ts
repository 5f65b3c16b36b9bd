// Keeps reservations and IPAddress objects in line with the stored Services. Unused ones are left by a write that
// releases too many at once, and in older data. Missing ones are normal after an upgrade, after a move from upstream's API
// server, and when a user deletes an IPAddress. Several servers may repair at once.
import { ipFamily, type KubeObject } from "@keelson/api";
import { AppError, emptyBytes, messageOf, text } from "@keelson/base";
import type { EtcdClient } from "@keelson/etcd-client";
import type { Scope } from "@keelson/ports";
import { type CachedObject, encodeStored } from "../cache/cached-object.ts";
import type { WatchCache } from "../cache/watch-cache.ts";
import { allocationCheckMs, allocationRepairMs, allocationRepairsAtOnce } from "../limits.ts";
import type { SystemWriteParts } from "../storage/system-writes.ts";
import type { ApiserverWorld } from "../world.ts";
import { ipAddressPrefix, isManaged, newIpAddress, parentKeyOf, serviceKeyOf, usesAddress } from "./ip-addresses.ts";
import { type ServiceRanges, kubernetesIp } from "./ip-range.ts";
import { ipPrefix, reservationsOf } from "./reservations.ts";
import { ensureDefaultServiceCidr } from "./service-cidrs.ts";

export type RepairLoopParts = SystemWriteParts & {
  readonly cache: WatchCache;
  readonly config: { readonly serviceIpRanges: ServiceRanges };
  readonly store: EtcdClient;
  readonly world: Pick<ApiserverWorld, "telemetry">;
};

const cause = { actor: "system:apiserver", agent: "keelson-apiserver/ip-allocator" };

/** The revision at which each key was found unused. */
export type Suspects = ReadonlyMap<string, number>;

/** Runs until the scope stops. */
export async function repairAllocations(parts: RepairLoopParts, scope: Scope): Promise<void> {
  const { clock, telemetry } = parts.world;
  let suspects: Suspects = new Map();
  let fullPassMs = clock.monoMs() + allocationRepairMs;
  let revision = parts.cache.revision;
  for (await scope.sleep(allocationCheckMs); !scope.stopped; await scope.sleep(allocationCheckMs)) {
    try {
      const now = parts.cache.revision;
      await ensureDefaultServiceCidr(parts, parts.config.serviceIpRanges);
      await restoreAllocations(parts, servicesWithDeletedAddresses(parts, revision));
      revision = now;
      if (clock.monoMs() < fullPassMs) continue;
      await restoreAllocations(parts);
      suspects = await releaseUnused(parts, suspects);
      fullPassMs = clock.monoMs() + allocationRepairMs;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      telemetry.logger.log("warn", "failed to repair Service IP and node port allocations", {
        cause: messageOf(error),
      });
    }
  }
}

/** Creates the reservations and IPAddress objects that the Services lack; by default for all Services. */
export async function restoreAllocations(parts: RepairLoopParts, services = storedServices(parts)): Promise<void> {
  const repairs: (() => Promise<unknown>)[] = [];
  for (const service of services) {
    for (const key of reservationsOf(service)) {
      if (parts.objects.inCache(key) === undefined)
        repairs.push(() => restore(parts, service, { key, object: { owner: "apiserver", metadata: {} } }));
      const ip = key.slice(ipPrefix.length);
      if (
        key.startsWith(ipPrefix) &&
        ipFamily(ip) !== undefined &&
        parts.objects.inCache(ipAddressPrefix + ip) === undefined
      )
        repairs.push(() =>
          restore(parts, service, { key: ipAddressPrefix + ip, object: newIpAddress(parts.world, ip, service) }),
        );
    }
  }
  for (let i = 0; i < repairs.length; i += allocationRepairsAtOnce)
    await Promise.all(repairs.slice(i, i + allocationRepairsAtOnce).map((repair) => repair()));
}

/** Creates the key, unless the Service has changed since it was read. At the first start, `kubernetes` is not stored yet. */
async function restore(
  { store, world }: RepairLoopParts,
  service: KubeObject,
  { key, object }: { readonly key: string; readonly object: KubeObject },
): Promise<void> {
  const { resourceVersion } = service.metadata;
  const unchanged = { kind: "revision", key: serviceKeyOf(service), revision: Number(resourceVersion) } as const;
  await store.create(key, encodeStored(object), {
    cause: { ...cause, at: world.clock.wallMs() },
    conditions: resourceVersion === undefined ? [] : [unchanged],
  });
}

/**
 * Deletes the unused reservations and IPAddress objects that are unchanged since they became suspects, and returns this
 * pass's suspects. Requiring two passes far apart protects those of a Service that is still being written.
 */
export async function releaseUnused(parts: RepairLoopParts, suspects: Suspects): Promise<Suspects> {
  // A cache that stood still would show the same reservation as unused in both passes.
  if (!(await parts.objects.catchUp())) return suspects;
  const used = new Set([
    ipPrefix + kubernetesIp(parts.config.serviceIpRanges),
    ...storedServices(parts).flatMap(reservationsOf),
  ]);
  const unused = [
    ...cachedIn(parts, "ranges").filter(({ key }) => !used.has(text(key))),
    ...cachedIn(parts, "ipaddresses").filter(
      ({ object }) => isManaged(object) && userOfAddress(parts, object) === undefined,
    ),
  ];
  const found = new Map<string, number>();
  for (const { key, revision } of unused) {
    if (suspects.get(text(key)) === revision)
      await parts.store.delete(text(key), revision, { cause: { ...cause, at: parts.world.clock.wallMs() } });
    else found.set(text(key), revision);
  }
  return found;
}

/** The Services that still use an address whose object was deleted after the revision. */
function servicesWithDeletedAddresses(parts: RepairLoopParts, revision: number): KubeObject[] {
  const collection = parts.cache.collection("ipaddresses");
  const first = collection.positionAfter(revision);
  if (first === undefined) return storedServices(parts);
  const services: KubeObject[] = [];
  for (let position = first; position < collection.end; position++) {
    const change = collection.changeAt(position);
    const service = change?.type === "DELETED" ? userOfAddress(parts, change.object.object) : undefined;
    if (service !== undefined) services.push(service);
  }
  return services;
}

/** The Service that an IPAddress names, if it uses the address according to the cache. */
function userOfAddress({ objects }: RepairLoopParts, address: KubeObject): KubeObject | undefined {
  const service = objects.cached(parentKeyOf(address))?.object;
  return usesAddress(service, address) ? service : undefined;
}

function storedServices(parts: RepairLoopParts): KubeObject[] {
  return cachedIn(parts, "services/specs").map(({ object }) => object);
}

function cachedIn({ cache }: RepairLoopParts, collection: string): CachedObject[] {
  return [...cache.collection(collection).objects.range(emptyBytes, undefined)].map(([, cached]) => cached);
}
