// The pod workers' interface to pod-level and QoS-level cgroups. The runtime creates the cgroups and the kubelet sets
// their limits and CPU shares. Failures are only logged: the pod still runs, under its containers' own limits.
import type { Pod } from "@keelson/api";

export interface PodCgroups {
  /** Configures the pod's cgroup, which exists once its sandbox does, and the QoS cgroups. */
  set(pod: Pod): Promise<void>;
  /** Lifts the pod-level limits so that its containers can be resized. Call `set` afterwards. */
  liftLimits(pod: Pod): Promise<void>;
  /** Removes the pod's cgroup, once nothing runs in it. */
  remove(uid: string): Promise<void>;
  /** Removes the cgroups of pods for which `isKnown` is false. */
  removeUnknown(isKnown: (uid: string) => boolean): Promise<void>;
}

/** A no-op implementation for simulated containers. */
export const noCgroups: PodCgroups = {
  set: () => Promise.resolve(),
  liftLimits: () => Promise.resolve(),
  remove: () => Promise.resolve(),
  removeUnknown: () => Promise.resolve(),
};
