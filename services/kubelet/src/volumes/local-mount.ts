// Mounts the directory of a `local` PersistentVolume in its pod's directory, as upstream does. Backup tools such as Velero
// look for a pod's data there. Containers get the directory itself, so that they also see what is mounted below it,
// unless the volume has mount options, which only this mount can carry.
import type { Pod } from "@keelson/api";
import { volumeDirectory } from "@keelson/pods";
import type { FileTree } from "@keelson/ports";
import type { VolumeProblem } from "./contract.ts";
import { makeMountPoint } from "./directories.ts";
import type { Mounts } from "./mounts.ts";
import { applyFsGroup } from "./ownership.ts";

type World = {
  readonly files: FileTree;
  readonly mounts: Mounts;
  readonly onProblem: (pod: Pod, problem: VolumeProblem) => void;
};

type LocalUse = {
  readonly pod: Pod;
  readonly podPath: string;
  /** The PersistentVolume's name and directory. */
  readonly name: string;
  readonly path: string;
  readonly bindFlags: readonly string[];
  /** False if the use is read-only, or the pod's containers may be running. */
  readonly mayChangeOwner: boolean;
};

const plugin = "local-volume";

/** Resolves with the path that containers get. Throws AppError. */
export async function mountLocalVolume(world: World, use: LocalUse): Promise<string> {
  const target = volumeDirectory(use.podPath, plugin, use.name);
  await mountOnce(world, use, target);
  if (use.bindFlags.length === 0) return use.path;
  // Also if it was mounted before: a kubelet may have died between the two steps.
  await world.mounts.restrict(target, use.bindFlags);
  return target;
}

/** Applies `fsGroup` before it mounts, so a volume that is mounted needs nothing more. */
async function mountOnce({ files, mounts, onProblem }: World, use: LocalUse, target: string): Promise<void> {
  const { pod, name, path } = use;
  const ending = volumeDirectory("", plugin, name);
  const uses = (await mounts.table()).filter((entry) => entry.target.endsWith(ending));
  if (uses.some((entry) => entry.target === target)) return;
  const { fsGroup: gid, fsGroupChangePolicy: policy = "Always" } = pod.spec?.securityContext ?? {};
  if (gid !== undefined && uses.length > 0) {
    // The files of another pod are not changed under it: a database refuses to go on with wider permissions.
    const present = (await files.look(path, { follow: true }))?.gid;
    const message = `The requested fsGroup is ${gid}, but the volume ${name} has GID ${present}. The volume may not be shareable.`;
    if (present !== gid) onProblem(pod, { reason: "AlreadyMountedVolume", message });
  } else if (gid !== undefined && use.mayChangeOwner) await applyFsGroup(files, path, { gid, policy });
  await makeMountPoint(files, target);
  await mounts.bindWithoutSubmounts(path, target);
}
