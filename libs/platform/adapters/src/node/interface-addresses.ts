// The addresses of this host's network interfaces.
import { networkInterfaces } from "node:os";

/** For each interface, its addresses with their prefix lengths. An alias such as `eth0:1` counts as its interface. */
export function interfaceAddresses(): readonly (readonly string[])[] {
  const byInterface = Map.groupBy(Object.entries(networkInterfaces()), ([name]) => name.replace(/:.*/, ""));
  return [...byInterface.values()].map((aliases) =>
    aliases.flatMap(([, all = []]) => all.flatMap(({ cidr }) => cidr ?? [])),
  );
}
