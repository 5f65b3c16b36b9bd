// The name in front of `/proxy`: `web`, `web:80`, `https:web:443`. Ports of Services may be names.

export type ProxyName = { readonly scheme: "http" | "https" | ""; readonly name: string; readonly port: string };

/** Undefined when it is none of these forms. */
export function parseProxyName(text: string): ProxyName | undefined {
  const parts = text.split(":");
  if (parts.length > 3) return undefined;
  const [scheme = "", name = "", port = ""] = parts.length === 3 ? parts : ["", ...parts];
  if (name === "" || (scheme !== "" && scheme !== "http" && scheme !== "https")) return undefined;
  return { scheme, name, port };
}

/**
 * False for addresses that the API server must not proxy to: loopback, link-local (including cloud metadata), multicast
 * and unspecified.
 */
export function mayProxyTo(address: string): boolean {
  const ip = address.toLowerCase().replace(/^::ffff:(?=\d+\.)/, "");
  return !/^(127\.|0\.|169\.254\.|22[4-9]\.|23\d\.|255\.255\.255\.255$|fe[89ab][0-9a-f]:|ff[0-9a-f]{2}:|::1?$)/.test(
    ip,
  );
}
