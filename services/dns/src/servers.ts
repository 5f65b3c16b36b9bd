// The upstream servers: a fixed list, or the current contents of a resolv.conf file.
import { ipFamily } from "@keelson/api";
import { messageOf } from "@keelson/base";
import type { Clock, DatagramPeer, Telemetry } from "@keelson/ports";
import { resolvConfAgeMs, serversMax } from "./limits.ts";

export type ServersWorld = {
  readonly clock: Clock;
  readonly telemetry: Telemetry;
  /** Throws when there is no such file. */
  readonly readFile: (path: string) => string;
};

/** Parses `address` or `address:port`, with IPv6 in brackets if it has a port. Undefined for anything else. */
export function parseServer(text: string): DatagramPeer | undefined {
  const bare = text.replace(/^\[(.*)\]$/, "$1");
  if (ipFamily(bare) !== undefined) return { address: bare, port: 53 };
  const [, address = "", port = ""] = /^\[?([^\]]*)\]?:(\d{1,5})$/.exec(text) ?? [];
  const number = Number(port);
  return ipFamily(address) === undefined || number < 1 || number > 65_535 ? undefined : { address, port: number };
}

/** The `nameserver` lines. Scoped IPv6 addresses (`fe80::1%eth0`) and invalid entries are skipped. */
export function readResolvConf(text: string): readonly DatagramPeer[] {
  return text.split(/\r?\n/).flatMap((line) => {
    const [, address = ""] = /^\s*nameserver\s+(\S+)/.exec(line) ?? [];
    return parseServer(address) ?? [];
  });
}

/** Returns a function that gives the current servers, following changes of the file. */
export function followServers(
  { clock, readFile, telemetry }: ServersWorld,
  forward: { readonly file: string } | { readonly servers: readonly DatagramPeer[] } | undefined,
): () => readonly DatagramPeer[] {
  if (forward === undefined) return () => [];
  if ("servers" in forward) return () => forward.servers;
  let servers: readonly DatagramPeer[] = [];
  let readMs = Number.NEGATIVE_INFINITY;
  return () => {
    if (clock.monoMs() - readMs < resolvConfAgeMs) return servers;
    readMs = clock.monoMs();
    try {
      servers = readResolvConf(readFile(forward.file)).slice(0, serversMax);
    } catch (error) {
      // Keep using the last known servers.
      telemetry.logger.log("warn", "cannot read the list of upstream servers", {
        file: forward.file,
        reason: messageOf(error),
      });
    }
    return servers;
  };
}
