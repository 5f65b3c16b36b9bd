// The pod workers' interface to pod-level cgroups, and the interface of the two cgroup drivers. The runtime creates a pod's
// cgroup and the kubelet sets its limits.
import type { Pod } from "@keelson/api";
import type { CgroupSettings, ContainerCgroupOptions } from "@keelson/pods";

/** Failures are only logged: the pod still runs, under its containers' own limits. */
export interface PodCgroups {
  /** Configures the pod's cgroup, which exists once its sandbox does, and the QoS cgroups. */
  set(pod: Pod): Promise<void>;
  /** Lifts the pod-level limits so that its containers can be resized. Call `set` afterwards. */
  liftLimits(pod: Pod): Promise<void>;
  /** The memory that the pod uses, including its volumes in memory. Throws AppError. */
  workingSetBytes(pod: Pod): Promise<number>;
  /** Removes the pod's cgroup, once nothing runs in it. */
  remove(uid: string): Promise<void>;
  /** Removes the cgroups of pods for which `isKnown` is false. */
  removeUnknown(isKnown: (uid: string) => boolean): Promise<void>;
  containerOptions(): Promise<ContainerCgroupOptions | undefined>;
}

/** A no-op implementation for simulated containers. */
export const noCgroups: PodCgroups = {
  set: () => Promise.resolve(),
  liftLimits: () => Promise.resolve(),
  workingSetBytes: () => Promise.resolve(0),
  remove: () => Promise.resolve(),
  removeUnknown: () => Promise.resolve(),
  containerOptions: () => Promise.resolve(undefined),
};

/** A cgroup is identified by its directory below the mount point. Failures throw AppError. */
export interface CgroupManager {
  /** Creates the cgroups and their parents, if they are missing. */
  create(directories: readonly string[]): Promise<void>;
  update(directory: string, settings: Partial<CgroupSettings>): Promise<void>;
  /** Does nothing if the cgroup is missing. */
  remove(directory: string): Promise<void>;
}
