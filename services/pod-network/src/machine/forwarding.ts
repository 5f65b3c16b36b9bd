// Makes the kernel forward the pods' packets.
import type { Programs } from "@keelson/ports";
import { run } from "./run.ts";

export async function forwardIpv4(programs: Programs): Promise<void> {
  await run(programs, "sysctl", ["-q", "-w", "net.ipv4.ip_forward=1"]);
}

/** A machine that forwards ignores router advertisements, and so loses its default route, unless `accept_ra` is 2. */
export async function forwardIpv6(programs: Programs, uplink: string): Promise<void> {
  // With slashes, because the name of an interface may contain a dot.
  const [forwarding, advertisements] = ["net/ipv6/conf/all/forwarding", `net/ipv6/conf/${uplink}/accept_ra`];
  const [isForwarding, accepts] = (await run(programs, "sysctl", ["-n", forwarding, advertisements])).split("\n");
  if (isForwarding === "1") return;
  await run(programs, "sysctl", ["-q", "-w", ...(accepts === "1" ? [`${advertisements}=2`] : []), `${forwarding}=1`]);
}
