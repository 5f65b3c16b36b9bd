// A machine may come back with another address. Then everything that names it is made anew: settings, certificates, processes.
import { networkInterfaces } from "node:os";
import { hostAddress } from "../host/host-address.ts";
import { isLoopback } from "../ports.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";

/** The same settings while the machine has its address, and while it has none at all. */
export function withPresentAddress(settings: MachineSettings, present = presentAddresses()): MachineSettings {
  const { address, apiPort, apiServers } = settings;
  if (isLoopback(address) || present.includes(address)) return settings;
  const now = hostAddress();
  if (now === undefined) return settings;
  const own = `${address}:${apiPort}`;
  return {
    ...settings,
    address: now,
    apiServers: apiServers.map((server) => (server === own ? `${now}:${apiPort}` : server)),
  };
}

function presentAddresses(): readonly string[] {
  return Object.values(networkInterfaces()).flatMap((addresses = []) => addresses.map(({ address }) => address));
}
