// The floating IP on this machine's link.
import { VirtualIps } from "@keelson/process";
import { hostPrograms } from "../host/host-programs.ts";
import type { FloatingAddress } from "./campaign.ts";

/** Its methods throw AppError `machine.command` or `program.*`. */
export function linkAddress(address: string, link: string): FloatingAddress {
  const ips = new VirtualIps(hostPrograms);
  const ip = { address, link };
  return { add: (seconds) => ips.add([ip], seconds), remove: () => ips.remove([ip]), announce: () => ips.announce(ip) };
}
