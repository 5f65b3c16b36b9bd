// The calls that the kubelet makes to the API for fenced failover. Each throws AppError if it fails.
import {
  type ClaimedStorage,
  claimsToFence,
  fenceAnnotations,
  type FenceLease,
  formatMicroTime,
  type Node,
  objectKey,
  type Pod,
  resources,
} from "@keelson/api";
import { AppError, type Prng } from "@keelson/base";
import type { ApiClient, ApiOutcome } from "@keelson/control";
import type { Clock } from "@keelson/ports";
import { apiTimeoutMs } from "./limits.ts";

export type FenceApiWorld = {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly prng: Prng;
  readonly nodeName: string;
};

/** On the node's Lease: a random number, so that no renewal is a write that changes nothing. */
const renewalAnnotation = "keelson.dev/fence-renewal";
const options = { timeoutMs: apiTimeoutMs };

/** Writes the node's Lease. The controller manager does not fence a node within `fenceWaitMs` of such a write. */
export async function writeHeartbeat({ client, clock, nodeName, prng }: FenceApiWorld): Promise<void> {
  const patch = {
    metadata: { annotations: { [renewalAnnotation]: String(prng.below(2 ** 31)) } },
    spec: { renewTime: formatMicroTime(clock.wallMs()) },
  };
  accepted(await client.patch(resources.leases, `kube-node-lease/${nodeName}`, patch, { ...options, type: "merge" }));
}

/** A consistent read. */
export async function readNode({ client, nodeName }: FenceApiWorld): Promise<Node> {
  return accepted(await client.get<Node>(resources.nodes, nodeName, options));
}

/** A consistent read. */
export async function readPods({ client, nodeName }: FenceApiWorld): Promise<readonly Pod[]> {
  const fieldSelector = `spec.nodeName=${nodeName}`;
  return accepted(await client.list<Pod>(resources.pods, { ...options, fieldSelector })).items;
}

/** Sets the lease annotation and removes any fence, unless the Node has changed. Either way, returns a newer Node. */
export async function writeLease(world: FenceApiWorld, node: Node, lease: FenceLease | undefined): Promise<Node> {
  const { client, nodeName } = world;
  const annotations = {
    [fenceAnnotations.lease]: lease === undefined ? null : JSON.stringify(lease),
    [fenceAnnotations.fence]: null,
  };
  const patch = { metadata: { resourceVersion: node.metadata.resourceVersion, annotations } };
  const outcome = await client.patch<Node>(resources.nodes, nodeName, patch, { ...options, type: "merge" });
  return !outcome.ok && outcome.status.code === 409 ? await readNode(world) : accepted(outcome);
}

/** By the name of the claim. Throws if a claim is not bound yet. */
export async function readStorage({ client }: FenceApiWorld, pod: Pod): Promise<ReadonlyMap<string, ClaimedStorage>> {
  const storage = new Map<string, ClaimedStorage>();
  for (const name of claimsToFence(pod)) {
    const key = objectKey(pod.metadata.namespace, name);
    const volumeName =
      accepted(await client.get(resources.persistentvolumeclaims, key, options)).spec?.volumeName ?? "";
    if (volumeName === "") throw new AppError("kubelet.fence", `claim ${key} is not bound`, { retryable: true });
    const volume = accepted(await client.get(resources.persistentvolumes, volumeName, options));
    const driverName = volume.spec?.csi?.driver;
    const found = driverName === undefined ? undefined : await client.get(resources.csidrivers, driverName, options);
    const isMissing = found === undefined || (!found.ok && found.status.code === 404);
    storage.set(name, { volume, driver: isMissing ? undefined : accepted(found) });
  }
  return storage;
}

function accepted<T>(outcome: ApiOutcome<T>): T {
  if (!outcome.ok) throw new AppError("kubelet.fence", outcome.status.message, { retryable: true });
  return outcome.object;
}
