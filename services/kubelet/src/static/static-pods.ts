// Polls the static pod directory. Its pods run immediately, and are mirrored to the API whenever that is reachable.
import { messageOf } from "@keelson/base";
import { isComponentPod } from "@keelson/pods";
import type { Scope } from "@keelson/ports";
import { manifestsEveryMs } from "../limits.ts";
import type { PodManager } from "../pods/pod-manager.ts";
import { ManifestFolder, type ManifestFolderOptions } from "./manifest-folder.ts";
import { syncMirrorPods, type MirrorPodsOptions } from "./mirror-pods.ts";

export type StaticPodsOptions = ManifestFolderOptions &
  MirrorPodsOptions & {
    readonly manager: PodManager;
    /** Called after each attempt to read the directory. */
    readonly onRead: () => void;
  };

export async function followStaticPods(options: StaticPodsOptions, scope: Scope): Promise<void> {
  const folder = new ManifestFolder(options);
  const known = () => options.known().filter((pod) => !isComponentPod(pod));
  const mirrors = async (): Promise<void> => {
    while (!scope.stopped) {
      await syncMirrorPods({ ...options, known }, options.manager.staticPods());
      await scope.sleep(manifestsEveryMs);
    }
  };
  let isMirroring = false;
  while (!scope.stopped) {
    try {
      options.manager.setStatic(await folder.read());
    } catch (error) {
      options.logger.log("warn", "failed to read the static pod directory", {
        path: options.path,
        reason: messageOf(error),
      });
    }
    options.onRead();
    // Mirror in a separate task, so that an unreachable API server does not delay static pods.
    if (!isMirroring) scope.run("mirror pods", mirrors);
    isMirroring = true;
    await scope.sleep(manifestsEveryMs);
  }
}
