// Deletes the data of this node's local-path volumes when the PersistentVolume is deleted, unless its reclaim policy is
// Retain. A finalizer keeps the volume Terminating until then.
import { localPath, resources, type PersistentVolume } from "@keelson/api";
import { AppError, type Prng } from "@keelson/base";
import type { Clock, FileTree, Logger, Scope } from "@keelson/ports";
import { createInformers, type ApiClient } from "@keelson/control";
import { untilStopped } from "@keelson/process";
import { localVolumePauseMs } from "../limits.ts";
import { parentOf } from "./directories.ts";

export type LocalVolumesWorld = {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly files: FileTree;
  readonly logger: Logger;
  readonly randomness: Prng;
  readonly nodeName: string;
  /** Nothing outside is ever deleted. */
  readonly directory: string;
};

export async function followLocalVolumes(world: LocalVolumesWorld, scope: Scope): Promise<void> {
  const { client, clock, logger, randomness, nodeName } = world;
  // Separate informers: other API servers do not let nodes list volumes, and pods must not wait for this sync.
  const informers = createInformers({ client, clock, prng: randomness.fork("local volumes"), logger });
  const labelSelector = `${localPath.nodeLabel}=${nodeName}`;
  const volumes = informers.of<PersistentVolume>(resources.persistentvolumes, { labelSelector });
  const leaving = (): readonly PersistentVolume[] =>
    volumes.list().filter((volume) => isTerminatingHere(volume, nodeName));
  informers.start(scope);
  while (!scope.stopped) {
    await untilStopped(
      scope,
      volumes.until(() => leaving().length > 0),
    );
    for (const volume of leaving()) if (!scope.stopped) await removeFinalizer(world, volume);
    await scope.sleep(localVolumePauseMs);
  }
}

/** Rechecks the node rather than trusting the server's selector, since other nodes' data may be next to ours. */
function isTerminatingHere({ metadata }: PersistentVolume, nodeName: string): boolean {
  const { deletionTimestamp, finalizers = [], labels } = metadata;
  const isOurs = labels?.[localPath.nodeLabel] === nodeName && finalizers.includes(localPath.finalizer);
  return isOurs && (deletionTimestamp ?? undefined) !== undefined;
}

async function removeFinalizer(
  { client, directory, files, logger }: LocalVolumesWorld,
  volume: PersistentVolume,
): Promise<void> {
  const { metadata, spec } = volume;
  const path = spec?.hostPath?.path ?? "";
  const isOurs = parentOf(path) === directory && !path.endsWith("/..");
  try {
    if (spec?.persistentVolumeReclaimPolicy === "Delete" && isOurs && (await files.look(path)) !== undefined) {
      await files.remove(path);
      logger.log("info", "deleted a volume's data", { volume: metadata.name, path });
    }
    const finalizers = metadata.finalizers?.filter((finalizer) => finalizer !== localPath.finalizer) ?? [];
    const next = { ...volume, metadata: { ...metadata, finalizers } };
    const written = await client.update(resources.persistentvolumes, next);
    if (!written.ok && written.status.code !== 404)
      logger.log("warn", "failed to remove a volume's finalizer; will retry", {
        volume: metadata.name,
        reason: written.status.message,
      });
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    logger.log("warn", "failed to delete a volume's data; will retry", {
      volume: metadata.name,
      reason: error.message,
    });
  }
}
