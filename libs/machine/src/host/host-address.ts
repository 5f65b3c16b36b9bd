// The address by which other machines reach this one: that of the interface with the way out.
import { readFileSync } from "node:fs";
import { networkInterfaces } from "node:os";

/** Undefined where there is only loopback. */
export function hostAddress(): string | undefined {
  const routes = readRoutes();
  const interfaces = Object.entries(networkInterfaces()).flatMap(([name, addresses = []]) =>
    addresses
      .filter(({ family, internal }) => family === "IPv4" && !internal)
      .map(({ address }) => ({ name, address })),
  );
  const [way] = routes;
  return (interfaces.find(({ name }) => name === way) ?? interfaces[0])?.address;
}

/** Interfaces of default routes, the preferred one first. */
function readRoutes(): readonly string[] {
  try {
    return readFileSync("/proc/net/route", "utf8")
      .split("\n")
      .slice(1)
      .map((line) => line.split("\t"))
      .filter(([, destination, , , , , , mask]) => destination === "00000000" && mask === "00000000")
      .sort((a, b) => Number(a[6]) - Number(b[6]))
      .map(([name = ""]) => name);
  } catch {
    return []; // not Linux
  }
}
