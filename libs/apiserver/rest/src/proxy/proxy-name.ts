// The name in front of `/proxy`: `web`, `web:80`, `https:web:443`. Ports of Services may be names.
import { canonicalAddress, ipFamily } from "@keelson/api";

export type ProxyName = { readonly scheme: "http" | "https" | ""; readonly name: string; readonly port: string };

/** Undefined when it is none of these forms. */
export function parseProxyName(text: string): ProxyName | undefined {
  const parts = text.split(":");
  if (parts.length > 3) return undefined;
  const [scheme = "", name = "", port = ""] = parts.length === 3 ? parts : ["", ...parts];
  if (name === "" || (scheme !== "" && scheme !== "http" && scheme !== "https")) return undefined;
  return { scheme, name, port };
}

/** Over the canonical text of an address. */
const notProxyable = /^(?:127\.|0\.|169\.254\.|22[4-9]\.|23\d\.|255\.255\.255\.255$|fe[89ab]\w:|ff\w\w:|::1?$)/;

/** Hosts that a URL parser takes for an address, such as `2130706433` and `0x7f.1`. */
const addressLike = /:|(?:^|\.)(?:\d+|0x[\da-f]*)\.?$/i;

/**
 * False for addresses that the API server must not proxy to, however they are written: loopback, link-local (including
 * cloud metadata), multicast and unspecified. Host names, which nodes may have, are allowed and not resolved.
 */
export function mayProxyTo(address: string): boolean {
  if (ipFamily(address) === undefined) return !addressLike.test(address);
  return !notProxyable.test(canonicalAddress(address));
}
