// Whether nodes of this machine can run real containers, and if not, what would change that.
import { existsSync, readFileSync } from "node:fs";
import { platform } from "node:os";
import { join } from "node:path";
import programs from "./node-programs.json" with { type: "json" };
import { findProgram } from "@keelson/supervisor";

/** What a node needs, and the package of Debian that brings it. */
export const nodePrograms: Readonly<Record<string, string>> = programs;

/** Where Debian and everybody else put the CNI plug-ins. */
const cniFolders = ["/usr/lib/cni", "/opt/cni/bin"] as const;

export function cniFolder(): string | undefined {
  return cniFolders.find((folder) => existsSync(join(folder, "bridge")));
}

/** Undefined when they can; otherwise the reason, and what to do about it. */
export function whyNoContainers(): string | undefined {
  if (platform() !== "linux") return "real containers need Linux";
  if (process.getuid?.() !== 0) return "real containers need root: start it with sudo";
  // Seen inside containers, and below `ip netns exec`, which mounts a bare /sys.
  if (!/ cgroup2? /m.test(readFileSync("/proc/self/mounts", "utf8")))
    return "real containers need control groups: mount them at /sys/fs/cgroup";
  const isThere = (program: string): boolean =>
    program.startsWith("/") ? cniFolder() !== undefined : findProgram(program) !== undefined;
  const missing = Object.entries(nodePrograms).flatMap(([program, debianPackage]) =>
    isThere(program) ? [] : debianPackage,
  );
  return missing.length === 0 ? undefined : `real containers need more programs: apt-get install ${missing.join(" ")}`;
}
