// Whether this machine lets its root protect processes when memory is short (CAP_SYS_RESOURCE). Containers in
// containers often may not; runc then fails for every pod unless containerd knows.
import { readFileSync } from "node:fs";

const capSysResource = 24n;

export function mayProtectFromOom(): boolean {
  const status = readFileSync("/proc/self/status", "utf8");
  const effective = BigInt(`0x${/^CapEff:\s*([0-9a-f]+)/m.exec(status)?.[1] ?? "0"}`);
  return ((effective >> capSysResource) & 1n) === 1n;
}
