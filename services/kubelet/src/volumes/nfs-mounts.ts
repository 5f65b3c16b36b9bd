// Mounts the NFS exports of pods. A call on a server that hangs never returns, so this process makes none: `mount.nfs` runs in
// a loop of its own for each mount point, and only the mount table says what is mounted.
import type { Pod } from "@keelson/api";
import { AppError, backoffMs } from "@keelson/base";
import { mountProblem, nfsMountArguments, type NfsSource } from "@keelson/pods";
import type { FileTree, Programs, Scope } from "@keelson/ports";
import { untilStopped } from "@keelson/process";
import { nfsMount } from "../limits.ts";
import type { VolumeProblem } from "./contract.ts";
import { makeMountPoint } from "./directories.ts";
import type { Mounts } from "./mounts.ts";

/** The mounts need these from the kubelet. */
export type NfsMountsWorld = {
  readonly files: FileTree;
  readonly programs: Programs;
  readonly mounts: Mounts;
  readonly scope: Scope;
  /** It is called with the UID of a pod for which an export has been mounted. */
  readonly onMounted: (uid: string) => void;
  /** It is called for each attempt that fails. */
  readonly onProblem: (pod: Pod, problem: VolumeProblem) => void;
};

/** A pod wants `source` at `target`, for its volume with the name `volume`. */
export type NfsUse = {
  readonly pod: Pod;
  readonly volume: string;
  readonly source: NfsSource;
  readonly target: string;
};

type MountPoint = { readonly use: NfsUse; isMounting: boolean };

/** Keeps the pods' exports mounted. The caller must not overlap its calls for one pod. */
export class NfsMounts {
  readonly #world: NfsMountsWorld;
  /** By pod UID and target. */
  readonly #pods = new Map<string, Map<string, MountPoint>>();

  constructor(world: NfsMountsWorld) {
    this.#world = world;
  }

  /** Returns whether the export is mounted, and otherwise starts to mount it. Throws AppError if the target is not usable. */
  async want(use: NfsUse): Promise<boolean> {
    const { files, mounts, scope } = this.#world;
    const uid = use.pod.metadata.uid ?? "";
    const points = this.#pods.get(uid) ?? new Map<string, MountPoint>();
    const point = points.get(use.target) ?? { use, isMounting: false };
    this.#pods.set(uid, points.set(use.target, point));
    if (point.use.source.remote !== use.source.remote)
      throw new AppError("files.exists", `an nfs volume and a PersistentVolume are both called ${use.source.name}`);
    if (await mounts.has(use.target)) return true;
    if (point.isMounting) return false;
    await makeMountPoint(files, use.target);
    point.isMounting = true;
    // A kubelet that stops does not wait for the program. The next one finds the result in the mount table.
    scope.run("nfs mount", (own) => untilStopped(own, this.#mountUntilDone(uid, point, own)));
    return false;
  }

  /** Returns false if one of the pod's exports is not mounted, for example because an administrator has unmounted it. */
  async areMounted(uid: string): Promise<boolean> {
    for (const target of this.#pods.get(uid)?.keys() ?? []) if (!(await this.#world.mounts.has(target))) return false;
    return true;
  }

  /**
   * Ends the attempts for the pod, without waiting for one that runs. That one fails once the mount point is removed. If it
   * succeeds just before, the removal fails, and its next try unmounts the export.
   */
  forget(uid: string): void {
    this.#pods.delete(uid);
  }

  async #mountUntilDone(uid: string, point: MountPoint, scope: Scope): Promise<void> {
    const { onMounted, onProblem } = this.#world;
    const { pod, target, volume } = point.use;
    const isWanted = (): boolean => !scope.stopped && this.#pods.get(uid)?.get(target) === point;
    for (let failures = 1; isWanted(); failures++) {
      const problem = await this.#attempt(point.use);
      if (!isWanted()) return;
      if (problem === undefined) {
        point.isMounting = false;
        return onMounted(uid);
      }
      onProblem(pod, mountProblem(volume, problem));
      await scope.sleep(backoffMs(failures, nfsMount.retryMinMs, nfsMount.retryMaxMs));
    }
  }

  /** Returns an error message in upstream's form, or undefined on success. */
  async #attempt({ source, target }: NfsUse): Promise<string | undefined> {
    const { mounts, programs } = this.#world;
    const args = nfsMountArguments(source, target);
    try {
      // The program that an earlier kubelet started may have finished meanwhile.
      if (await mounts.has(target)) return undefined;
      // Not through `mount`, whose child would survive the timeout.
      const { code, stdout, stderr } = await programs.run("mount.nfs", args, { timeoutMs: nfsMount.timeoutMs });
      if (await mounts.has(target)) return undefined;
      const command = `Mounting command: mount.nfs\nMounting arguments: ${args.join(" ")}`;
      return `mount failed: exit status ${code}\n${command}\nOutput: ${`${stdout}${stderr}`.trim()}`;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      if (error.code === "program.missing")
        return "mount failed: this node has no mount.nfs; install the package nfs-common or nfs-utils";
      if (error.code === "program.timeout")
        return `mount failed: ${source.remote} did not answer in ${nfsMount.timeoutMs / 1_000} s`;
      return `mount failed: ${error.message}`;
    }
  }
}
