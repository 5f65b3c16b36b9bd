// Whether this machine holds the floating IP, as the kernel has it: the address goes by itself when its holder stalls.
import { networkInterfaces } from "node:os";
import type { MachineSettings } from "../settings/machine-settings.ts";

export type FloatingIpState = { readonly address: string; readonly isHeld: boolean };

/** Undefined on a machine that never holds one. */
export function floatingIpStateOf({ role, isStandby, cluster }: MachineSettings): FloatingIpState | undefined {
  const address = cluster.floatingIp;
  if (address === undefined || role !== "control-plane" || isStandby === true) return undefined;
  const present = Object.values(networkInterfaces()).flatMap((own = []) => own.map((one) => one.address));
  return { address, isHeld: present.includes(address) };
}
