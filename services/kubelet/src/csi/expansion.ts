// Carries out the node's part of a claim's expansion. Every step can be repeated after a restart.
import { jsonEqual, resources, type PersistentVolumeClaim } from "@keelson/api";
import {
  awaitsNodeExpansion,
  expansionStatus,
  storageBytes,
  wasExpandedElsewhere,
  type ExpansionProgress,
} from "@keelson/pods";
import { RpcError, rpcStatus } from "@keelson/ports";
import { failureText } from "../plugins/plugin-registry.ts";
import { note } from "../pods/pod-events.ts";
import { expandVolume, type Call } from "./node-calls.ts";
import { objectOf } from "./world.ts";

const finalStatuses: ReadonlySet<number> = new Set([
  rpcStatus.invalidArgument,
  rpcStatus.outOfRange,
  rpcStatus.notFound,
]);

/**
 * Grows the file system at `path` if the claim waits for that. `knownBytes` is the result of the last call, if any. Returns the
 * claim's capacity. Throws AppError or RpcError.
 */
export async function expandIfPending(call: Call, path: string, knownBytes: number | undefined): Promise<number> {
  const { pod, source, world } = call;
  const { client, clock, nodeName } = world;
  let claim: PersistentVolumeClaim = objectOf(await client.get(resources.persistentvolumeclaims, source.claim ?? ""));
  const claimBytes = storageBytes(claim.status?.capacity);
  if (!awaitsNodeExpansion(claim)) {
    if (wasExpandedElsewhere(claim, knownBytes ?? claimBytes)) await expandVolume(call, path, claimBytes);
    return claimBytes;
  }
  const report = async (progress: ExpansionProgress): Promise<void> => {
    const status = expansionStatus(claim, progress);
    if (jsonEqual(status, claim.status)) return;
    claim = objectOf(
      await client.update(resources.persistentvolumeclaims, { ...claim, status }, { subresource: "status" }),
    );
  };
  const capacity = objectOf(await client.get(resources.persistentvolumes, source.name)).spec?.capacity;
  await report({ kind: "started" });
  try {
    await expandVolume(call, path, storageBytes(capacity));
  } catch (error) {
    const isFinal = error instanceof RpcError && finalStatuses.has(error.status);
    await report({ kind: "failed", message: failureText(error), isFinal, nowMs: clock.wallMs() });
    throw error;
  }
  await report({ kind: "done", capacity: capacity?.["storage"] ?? "0" });
  const message = `MountVolume.NodeExpandVolume succeeded for volume "${source.name}" ${nodeName}`;
  note(world, { pod }, "Normal", "FileSystemResizeSuccessful", message);
  return storageBytes(capacity);
}
