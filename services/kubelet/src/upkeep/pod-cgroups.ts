// Removes the cgroups of deleted pods. The runtime creates a pod's cgroup with its first container, but removes only
// those of containers. Not needed with systemd, which removes empty slices.
import type { FileTree, Programs, Scope } from "@keelson/ports";
import { podCgroupsEveryMs } from "../limits.ts";

export type PodCgroupsOptions = {
  readonly files: FileTree;
  readonly programs: Programs;
  /** The parent cgroup of `kubepods`, without a trailing slash; empty for the root. */
  readonly root: string;
  readonly isKnown: (uid: string) => boolean;
};

const mounted = "/sys/fs/cgroup";
const qosClasses = ["", "/burstable", "/besteffort"] as const;

export async function removePodCgroups(options: PodCgroupsOptions, scope: Scope): Promise<void> {
  while (!scope.stopped) {
    const unknown = await orphanedCgroups(options);
    // A cgroup that is still in use is retried later.
    if (unknown.length > 0) await options.programs.run("rmdir", unknown);
    await scope.sleep(podCgroupsEveryMs);
  }
}

async function orphanedCgroups({ files, root, isKnown }: PodCgroupsOptions): Promise<readonly string[]> {
  const list = async (path: string): Promise<readonly string[]> =>
    (await files.look(path))?.kind === "directory" ? await files.list(path) : [];
  // One unified hierarchy, or one per controller (cgroup v1).
  const trees = ["", ...(await list(mounted)).map((name) => `/${name}`)];
  const found: string[] = [];
  for (const tree of trees)
    for (const service of qosClasses) {
      const parent = `${mounted}${tree}${root}/kubepods${service}`;
      const pods = (await list(parent)).filter((name) => name.startsWith("pod") && !isKnown(name.slice(3)));
      found.push(...pods.map((name) => `${parent}/${name}`));
    }
  return found;
}
