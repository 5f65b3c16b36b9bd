// Whether root may lower OOM scores on this host (CAP_SYS_RESOURCE). Inside a container it often may not, and runc then
// fails for every pod unless containerd is configured for that.
import { existsSync, readFileSync } from "node:fs";

const capSysResource = 24n;

export function mayProtectFromOom(): boolean {
  // The kernel does not count capabilities in a user namespace. Only the host's own namespace maps all IDs.
  const uidMap = "/proc/self/uid_map";
  if (existsSync(uidMap) && !readFileSync(uidMap, "utf8").includes("4294967295")) return false;
  const status = readFileSync("/proc/self/status", "utf8");
  const effective = BigInt(`0x${/^CapEff:\s*([0-9a-f]+)/m.exec(status)?.[1] ?? "0"}`);
  return ((effective >> capSysResource) & 1n) === 1n;
}
