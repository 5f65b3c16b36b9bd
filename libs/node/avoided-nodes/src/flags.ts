// The flag of the programs that follow their machine's proxy.
import type { FlagSpec, FlagValues } from "@keelson/process";

export const nodeProxyFlags = {
  "node-proxy-address": {
    kind: "string",
    default: undefined,
    help: "host:port of the metrics of this machine's keelson-proxy; it tells which nodes cannot be reached",
  },
} as const satisfies FlagSpec;

/** Returns the flag's value, and adds to `problems` if that is no address. */
export function nodeProxyAddressOf(values: FlagValues<typeof nodeProxyFlags>, problems: string[]): string | undefined {
  const address = values["node-proxy-address"];
  if (address !== undefined && !/^(?:[\w.-]+|\[[\da-f:]+\]):\d{1,5}$/i.test(address))
    problems.push(`--node-proxy-address must be host:port, not "${address}"`);
  return address;
}
