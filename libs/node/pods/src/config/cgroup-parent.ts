// A pod's cgroup parent, as a cgroupfs path or a systemd slice. The hierarchy is upstream's, with one branch per QoS
// class.
import { qosClassOf, type Pod } from "@keelson/api";

/** Whether the runtime manages cgroups directly or through systemd. */
export type CgroupDriver = "cgroupfs" | "systemd";

export type Cgroups = {
  readonly driver: CgroupDriver;
  /** The parent cgroup of `kubepods`, without a trailing slash; empty for the root. */
  readonly root: string;
};

/** Path from the root to the pod's cgroup. Guaranteed pods are directly below `kubepods`. */
export function podCgroupPath(pod: Pod): readonly string[] {
  const branch = { Guaranteed: [], Burstable: ["burstable"], BestEffort: ["besteffort"] }[qosClassOf(pod)] ?? [];
  return ["kubepods", ...branch, `pod${pod.metadata?.uid ?? ""}`];
}

export function cgroupParent(pod: Pod, cgroups: Cgroups): string {
  return cgroupName(podCgroupPath(pod), cgroups);
}

/** The name of the cgroup at this path below the root. */
export function cgroupName(path: readonly string[], { driver, root }: Cgroups): string {
  if (driver === "cgroupfs") return `${root}/${path.join("/")}`;
  // A slice's name spells out its parents, joined by dashes; dashes of its own become underscores.
  const names = [...root.split("/").filter((part) => part !== ""), ...path];
  return `${names.map((name) => name.replace(/\.slice$/, "").replaceAll("-", "_")).join("-")}.slice`;
}

/** The directory of a named cgroup below the mount point. systemd nests a slice in the slices that its name spells out. */
export function cgroupDirectory(name: string, driver: CgroupDriver): string {
  if (driver === "cgroupfs") return name;
  const words = name.replace(/\.slice$/, "").split("-");
  return words.map((_, last) => `/${words.slice(0, last + 1).join("-")}.slice`).join("");
}
