// Removes the log directories of pods that the node no longer has. A pod's worker removes its own, but a pod that was deleted
// while its node was down, and whose sandbox is gone too, never gets a worker.
import { messageOf } from "@keelson/base";
import type { Disk, Logger } from "@keelson/ports";

type World = { readonly disk: Disk; readonly logger: Logger; readonly logRoot: string };

/** Never rejects. `isKnown` must be true for every pod of the API, of the manifests and of the runtime. */
export async function removeOrphanedLogs(
  { disk, logger, logRoot }: World,
  isKnown: (uid: string) => boolean,
): Promise<void> {
  try {
    if (logRoot === "" || !(await disk.exists(logRoot))) return;
    for (const directory of await disk.list(logRoot)) {
      // NAMESPACE_NAME_UID; anything else is not the kubelet's.
      const uid = /^[^_]+_[^_]+_([^_]+)$/.exec(directory)?.[1];
      if (uid !== undefined && !isKnown(uid)) await disk.remove(`${logRoot}/${directory}`);
    }
  } catch (error) {
    logger.log("warn", "failed to remove the logs of former pods; will retry", { reason: messageOf(error) });
  }
}
