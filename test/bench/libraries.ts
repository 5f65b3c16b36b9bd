// Keelson's own code beside the library that could replace it, by CPU time, which holds on a busy machine.
import { dnsCodec } from "./libraries/dns-codec.ts";
import { http2 } from "./libraries/http2.ts";
import { metrics } from "./libraries/metrics.ts";

const parts = { metrics, dns: dnsCodec, http2 } as const;

/** `libraries [metrics|dns|http2]…`: all parts unless some are named. */
export async function libraries(wanted: readonly string[]): Promise<void> {
  for (const [name, part] of Object.entries(parts)) if (wanted.length === 0 || wanted.includes(name)) await part();
}
