// An instance whose machine is lost cannot withdraw its EndpointSlice, so the other instances of the Service probe its port
// and delete the slice for it. Probes write nothing while all is well, and need no help from the instance itself.
import { type EndpointSlice, keyOf, objectKey, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { Logger, NetProbe, Scope } from "@keelson/ports";
import type { ApiClient } from "../client/contract.ts";
import type { Informer } from "../informer/contract.ts";

const probeEveryMs = 500;
const probeTimeoutMs = 1_000;
/** Failed probes in a row after which an instance counts as lost. */
const failuresMin = 3;
/** The same for one that published itself again while it was unreachable: it is alive, and only the path from here is cut. */
const failuresAfterReturn = 600;

/** Holds the external IPs of the instance that a slice belongs to, separated by commas. */
export const externalIpsAnnotation = "keelson.dev/external-ips";

export type Peers = { readonly slices: Informer<EndpointSlice>; readonly probe: NetProbe };

export type LostInstancesWorld = Peers & { readonly client: ApiClient; readonly logger: Logger };

export type PublishedService = { readonly namespace: string; readonly name: string };

/** The slices that the instances of a Service have published. */
export function publishedSlices(slices: Informer<EndpointSlice>, service: PublishedService): readonly EndpointSlice[] {
  return slices
    .list(service.namespace)
    .filter(
      ({ metadata: { labels } }) =>
        labels?.["kubernetes.io/service-name"] === service.name &&
        labels["endpointslice.kubernetes.io/managed-by"] === "keelson",
    );
}

/** Runs until the scope stops. `ownSlice` is the name of this instance's slice. */
export async function removeLostInstances(
  world: LostInstancesWorld,
  scope: Scope,
  service: PublishedService & { readonly ownSlice: string },
): Promise<void> {
  /** By the slice's uid. */
  let failures = new Map<string, number>();
  /** Targets whose slice was deleted from here and that have not answered since. */
  const removed = new Set<string>();
  const check = async (slice: EndpointSlice): Promise<readonly [string, number]> => {
    const { uid = "" } = slice.metadata;
    const target = targetOf(slice);
    if (target === undefined) return [uid, 0];
    // An earlier run of this instance left it under another name.
    const own = world.slices.get(objectKey(service.namespace, service.ownSlice));
    if (own !== undefined && targetOf(own) === target) await remove(world, slice);
    if ((await world.probe.probe(target, probeTimeoutMs)) === "accepted") {
      removed.delete(target);
      return [uid, 0];
    }
    const failed = (failures.get(uid) ?? 0) + 1;
    const isLost = failed >= (removed.has(target) ? failuresAfterReturn : failuresMin);
    if (isLost && !scope.stopped && (await remove(world, slice))) removed.add(target);
    return [uid, failed];
  };
  while (!scope.stopped) {
    const others = publishedSlices(world.slices, service).filter(({ metadata }) => metadata.name !== service.ownSlice);
    failures = new Map(await Promise.all(others.map(check)));
    await scope.sleep(probeEveryMs);
  }
}

/** `host:port` of the instance's first TCP port. */
function targetOf({ endpoints, ports }: EndpointSlice): string | undefined {
  const address = endpoints?.[0]?.addresses[0];
  const port = ports?.find(({ protocol = "TCP" }) => protocol === "TCP")?.port;
  if (address === undefined || port === undefined) return undefined;
  return `${address.includes(":") ? `[${address}]` : address}:${port}`;
}

/** Returns whether the slice is gone. One that has changed since it was probed stays. */
async function remove({ client, logger }: LostInstancesWorld, slice: EndpointSlice): Promise<boolean> {
  const { uid, resourceVersion } = slice.metadata;
  try {
    const options = { uid, resourceVersion, timeoutMs: probeTimeoutMs };
    const deleted = await client.delete(resources.endpointslices, keyOf(slice), options);
    if (deleted.ok) logger.log("warn", "removed the endpoint of an instance that is gone", { slice: keyOf(slice) });
    return deleted.ok || deleted.status.code === 404;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return false; // no API server answers yet; the next round tries again
  }
}
