// Whether this host can run real containers, and if not, what to do about it.
import { existsSync, readFileSync } from "node:fs";
import { platform } from "node:os";
import { basename, join } from "node:path";
import { findProgram } from "@keelson/supervisor";
import { hostDistribution, installAdvice } from "../host/distribution.ts";
import programs from "./node-programs.json" with { type: "json" };

/** The programs that a node needs, each with its Debian package. A path stands for the CNI plug-ins. */
export const nodePrograms: Readonly<Record<string, string>> = programs;

/** Debian; Fedora, RHEL, SUSE and Alpine; Arch and the upstream release. */
const cniFolders = ["/usr/lib/cni", "/usr/libexec/cni", "/opt/cni/bin"] as const;
/** What the pod network's CNI configuration and containerd call. */
const cniPlugins = ["ptp", "host-local", "portmap", "bandwidth", "loopback"] as const;

/** The first directory that has every CNI plug-in that a node needs. */
export function cniFolder(): string | undefined {
  return cniFolderAmong(existsSync);
}

export function cniFolderAmong(exists: (path: string) => boolean): string | undefined {
  return cniFolders.find((folder) => cniPlugins.every((plugin) => exists(join(folder, plugin))));
}

export type MissingProgram = { readonly program: string; readonly debianPackage: string };

/** Those of `nodePrograms` that this host lacks. */
export function missingNodePrograms(): readonly MissingProgram[] {
  return Object.entries(nodePrograms).flatMap(([program, debianPackage]) => {
    const isPlugin = basename(program) !== program;
    if ((isPlugin ? cniFolder() : findProgram(program)) !== undefined) return [];
    return [{ program: isPlugin ? "CNI plug-ins" : program, debianPackage }];
  });
}

/** Undefined when it can; otherwise the reason and the remedy. */
export function whyNoContainers(): string | undefined {
  if (platform() !== "linux") return "real containers need Linux";
  if (process.getuid?.() !== 0) return "real containers need root: start it with sudo";
  // Missing inside some containers, and below `ip netns exec`, which mounts a bare /sys.
  if (!/ cgroup2? /m.test(readFileSync("/proc/self/mounts", "utf8")))
    return "real containers need cgroups: mount them at /sys/fs/cgroup";
  const packages = missingNodePrograms().map(({ debianPackage }) => debianPackage);
  if (packages.length === 0) return undefined;
  return `real containers need more programs: ${installAdvice(hostDistribution(), packages)}`;
}
