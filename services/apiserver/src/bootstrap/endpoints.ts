// Reconciles the endpoints of the `kubernetes` Service. Every API server keeps a leased key alive and writes the
// addresses of all such keys to the endpoints. A crashed server is removed when its lease expires.
import { AppError, messageOf, text, utf8 } from "@keelson/base";
import { hasLabels, internalError, ipv4ServersAnnotation, jsonEqual, type KubeObject } from "@keelson/api";
import { type EtcdClient, prefixRange } from "@keelson/etcd-client";
import type { Scope } from "@keelson/ports";
import { withField } from "@keelson/rest";
import { resourceOfKey } from "@keelson/wire";
import type { WatchCache } from "../cache/watch-cache.ts";
import type { Modification, ObjectStore } from "../storage/object-store.ts";
import { ensure, systemCause, systemCauseNow, type SystemWriteParts } from "../storage/system-writes.ts";
import type { ApiserverWorld } from "../world.ts";

export type EndpointsParts = SystemWriteParts & {
  readonly cache: WatchCache;
  readonly config: { readonly advertiseAddress: string; readonly secondaryAdvertiseAddress?: string | undefined };
  readonly objects: ObjectStore;
  readonly store: EtcdClient;
  readonly world: Pick<ApiserverWorld, "clock" | "telemetry">;
};

const prefix = "/registry/masterleases/";
const leaseSeconds = 6;
/** Upstream API servers use the same keys without a port, and write their endpoints themselves. */
const withPort = /^(\[.*\]|[^:]*):\d+$/;
const everyMs = 2_000;
/** How long a stopping server waits for the store while removing itself from the endpoints. */
const withdrawTimeoutMs = 1_000;
/** How long it keeps serving afterwards, so that proxies update their rules before its port closes. */
const withdrawDrainMs = 500;
const slicePrefix = "/registry/endpointslices/default/";
const endpointsKey = "/registry/services/endpoints/default/kubernetes";
/** While none of these resources changes, there is nothing to reconcile. */
const inputs = [prefix, endpointsKey, slicePrefix].map((key) => resourceOfKey(utf8(key)));

export type EndpointReconciler = {
  /** Takes this server out of the endpoints, unless it is the last one. */
  readonly withdraw: () => Promise<void>;
};

/** Reconciles the endpoints until `withdraw` is called or the scope stops. */
export function startEndpointReconciler(parts: EndpointsParts, scope: Scope): EndpointReconciler {
  const own = scope.child("endpoints");
  let lease: bigint | undefined;
  const renew = async (): Promise<void> => {
    const renewed = lease;
    if (renewed !== undefined && !(await parts.store.renewLease(renewed)) && lease === renewed) lease = undefined;
  };
  const startRenewal = (): void => scope.run("renewal", () => warnOnFailure(parts, renew));
  let reconciledAt: number | undefined;
  const reconcile = async (): Promise<void> => {
    const changedAt = Math.max(...inputs.map((resource) => parts.cache.collection(resource).lastRevision));
    if (lease !== undefined && changedAt === reconciledAt) return;
    let addresses = await announced(parts);
    if (own.stopped) return;
    if (lease === undefined || !ownAddresses(parts).every((address) => addresses.includes(address))) {
      await renew(); // finds out whether the lease has expired
      lease ??= await parts.store.grantLease(leaseSeconds);
      startRenewal(); // a slow grant has used up most of the lease
      await announce(parts, lease);
      addresses = await announced(parts);
    }
    await writeEndpoints(parts, addresses);
    reconciledAt = changedAt;
  };
  // A renewal counts from when it enters the store's log. None waits for a write or for the previous renewal, because on
  // slow disks their responses take longer than the lease lasts.
  own.run("renew", async () => {
    for (; !own.stopped; await own.sleep(everyMs)) startRenewal();
  });
  own.run("reconcile", async () => {
    for (; !own.stopped; await own.sleep(everyMs)) await warnOnFailure(parts, reconcile);
  });
  return {
    withdraw: async () => {
      const { clock } = parts.world;
      const { promise: late, resolve } = Promise.withResolvers<undefined>();
      const timer = clock.after(withdrawTimeoutMs, () => resolve(undefined));
      const withdrawn = own.stop().then(() => warnOnFailure(parts, () => withdraw(parts)));
      const hasOthers = await Promise.race([withdrawn, late]);
      timer.cancel();
      if (hasOthers === true) await new Promise<void>((done) => void clock.after(withdrawDrainMs, done));
    },
  };
}

async function warnOnFailure<T>(parts: EndpointsParts, step: () => Promise<T>): Promise<T | undefined> {
  try {
    return await step();
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    parts.world.telemetry.logger.log("warn", "failed to reconcile the endpoints of the kubernetes service", {
      cause: messageOf(error),
    });
    return undefined;
  }
}

/** Returns whether other servers remain. */
async function withdraw(parts: EndpointsParts): Promise<boolean> {
  const { store } = parts;
  for (const address of ownAddresses(parts)) {
    const { entry } = await store.get(prefix + address);
    if (entry !== undefined) await store.delete(prefix + address, entry.modRevision, { cause: systemCauseNow(parts) });
  }
  const others = await announced(parts);
  await writeEndpoints(parts, others);
  return others.length > 0;
}

async function announce(parts: EndpointsParts, lease: bigint): Promise<void> {
  const { store } = parts;
  for (const address of ownAddresses(parts)) {
    const [key, value] = [prefix + address, utf8(JSON.stringify({ address }))];
    const { entry } = await store.get(key);
    if (entry === undefined) await store.create(key, value, { lease, cause: systemCauseNow(parts) });
    else await store.update(key, value, entry.modRevision, { lease, cause: systemCauseNow(parts) });
  }
}

function ownAddresses({ config }: EndpointsParts): readonly string[] {
  const { advertiseAddress, secondaryAdvertiseAddress } = config;
  return secondaryAdvertiseAddress === undefined ? [advertiseAddress] : [secondaryAdvertiseAddress, advertiseAddress];
}

async function announced(parts: EndpointsParts): Promise<string[]> {
  const { from, end } = prefixRange(prefix);
  const { entries } = await parts.store.range(from, end, { keysOnly: true });
  const addresses = entries.map((entry) => text(entry.key).slice(prefix.length));
  return addresses.filter((address) => withPort.test(address)).sort();
}

async function writeEndpoints(parts: EndpointsParts, all: readonly string[]): Promise<void> {
  const isIpv6 = parts.config.advertiseAddress.startsWith("[");
  const addresses = all.filter((address) => address.startsWith("[") === isIpv6);
  const secondary = isIpv6 ? all.filter((address) => !addresses.includes(address)) : [];
  // As upstream does, keep the last known servers rather than writing an empty list.
  if (addresses.length === 0) return;
  const pairs = addresses.map((address) => {
    const colon = address.lastIndexOf(":");
    return { ip: address.slice(0, colon).replace(/^\[|\]$/g, ""), port: Number(address.slice(colon + 1)) };
  });
  const byPort = Map.groupBy(pairs, (pair) => pair.port);
  const metadata = {
    name: "kubernetes",
    namespace: "default",
    labels: { "endpointslice.kubernetes.io/skip-mirror": "true" },
    ...(secondary.length > 0 && { annotations: { [ipv4ServersAnnotation]: secondary.join(",") } }),
  };
  const subsets = [...byPort].map(([port, group]) => ({
    addresses: group.map(({ ip }) => ({ ip })),
    ports: [{ name: "https", port, protocol: "TCP" }],
  }));
  await put(parts, endpointsKey, { apiVersion: "v1", kind: "Endpoints", metadata, subsets }, ["subsets"]);
  const sliceNames = new Set<string>();
  for (const [index, [port, group]] of [...byPort].entries()) {
    const name = index === 0 ? "kubernetes" : `kubernetes-${port}`;
    const slice: KubeObject = {
      apiVersion: "discovery.k8s.io/v1",
      kind: "EndpointSlice",
      metadata: { name, namespace: "default", labels: { "kubernetes.io/service-name": "kubernetes" } },
      addressType: isIpv6 ? "IPv6" : "IPv4",
      endpoints: group.map(({ ip }) => ({ addresses: [ip], conditions: { ready: true } })),
      ports: [{ name: "https", port, protocol: "TCP" }],
    };
    sliceNames.add(name);
    await put(parts, `${slicePrefix}${name}`, slice, ["endpoints", "ports"]);
  }
  await deleteOtherSlices(parts, sliceNames);
}

/** Deletes the slices of ports that no server listens on any more. */
async function deleteOtherSlices(parts: EndpointsParts, wanted: ReadonlySet<string>): Promise<void> {
  const { from, end } = prefixRange(`${slicePrefix}kubernetes-`);
  for (const [key, { object, revision }] of [...parts.cache.collection("endpointslices").objects.range(from, end)]) {
    const { name = "", labels } = object.metadata;
    const isOurs = /^kubernetes-\d+$/.test(name) && labels?.["kubernetes.io/service-name"] === "kubernetes";
    if (isOurs && !wanted.has(name)) await parts.store.delete(text(key), revision, { cause: systemCauseNow(parts) });
  }
}

/** Creates the object, or updates the given fields and the annotations that `object` has. */
export async function put(
  parts: EndpointsParts,
  key: string,
  object: KubeObject,
  fields: readonly string[],
): Promise<void> {
  const { annotations } = object.metadata;
  const isCurrent = (stored: KubeObject): boolean =>
    fields.every((field) => jsonEqual(stored[field], object[field])) &&
    hasLabels(stored.metadata.annotations, annotations ?? {});
  const updated = (stored: KubeObject): KubeObject => {
    const next = fields.reduce((all, field) => withField(all, field, object[field]), stored);
    if (annotations === undefined) return next;
    return { ...next, metadata: { ...next.metadata, annotations: { ...next.metadata.annotations, ...annotations } } };
  };
  const cached = parts.objects.cached(key);
  if (cached !== undefined && isCurrent(cached.object)) return;
  if ((await parts.objects.fresh(key)) === undefined) return ensure(parts, key, object);
  const gone = (): ReturnType<typeof internalError> => internalError("the endpoints keep being modified");
  await parts.objects.modify(
    key,
    { cause: systemCause, dryRun: false, missing: gone, exhausted: gone },
    (stored): Modification =>
      isCurrent(stored.object) ? { kind: "keep" } : { kind: "write", object: updated(stored.object) },
  );
}
