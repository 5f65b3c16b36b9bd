// The Names port over node:dns: hosts as the system resolves them (files first), services from its DNS servers.
import { ADDRCONFIG } from "node:dns";
import { lookup, resolveSrv } from "node:dns/promises";
import { AppError, messageOf } from "@keelson/base";
import type { Names } from "@keelson/ports";

export function createNodeNames(): Names {
  return {
    addresses: (host) =>
      found(host, async () => (await lookup(host, { all: true, hints: ADDRCONFIG })).map(({ address }) => address)),
    services: (name) =>
      found(name, async () =>
        (await resolveSrv(name)).map(({ name: host, port, priority }) => ({
          host: host.replace(/\.$/, ""),
          port,
          priority,
        })),
      ),
  };
}

async function found<T>(name: string, ask: () => Promise<readonly T[]>): Promise<readonly T[]> {
  let problem = "no records";
  try {
    const records = await ask();
    if (records.length > 0) return records;
  } catch (error) {
    problem = messageOf(error);
  }
  throw new AppError("net.unknown-name", `${name}: ${problem}`, { retryable: true });
}
