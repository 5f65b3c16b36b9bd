// Decides whether a connection goes through a proxy. The variables are read as Go's http.ProxyFromEnvironment reads them.
import { BlockList, isIP } from "node:net";
import { domainToASCII } from "node:url";
import type { ProxyChoice } from "@keelson/ports";
import { hostOf, portOf } from "./client-options.ts";

type Env = Readonly<Record<string, string | undefined>>;

const schemes = ["http:", "https:", "socks5:", "socks5h:"];
const loopback = ["127.0.0.0/8", "::1/128"];

/** The proxy for `server`; undefined for a direct connection. Throws for an invalid proxy, rather than bypassing it. */
export function proxyFor(server: URL, choice: ProxyChoice | undefined, env: Env): URL | undefined {
  if (choice === undefined) return undefined;
  if (choice !== "environment") return parseProxy(choice.url, "proxy-url");
  const variable = (name: string): string => env[name] || env[name.toLowerCase()] || "";
  const name = server.protocol === "https:" ? "HTTPS_PROXY" : "HTTP_PROXY";
  if (variable(name) === "" || server.hostname === "localhost") return undefined;
  const exceptions = [...loopback, ...variable("NO_PROXY").toLowerCase().split(",")];
  return exceptions.some((entry) => covers(entry.trim(), server)) ? undefined : parseProxy(variable(name), name);
}

function parseProxy(text: string, setting: string): URL {
  const url = URL.parse(text.includes("://") ? text : `http://${text}`);
  // The value is not shown, since it may hold a password.
  if (url === null || !schemes.includes(url.protocol) || url.hostname === "")
    throw new Error(`${setting} is not the URL of an http, https or socks5 proxy`);
  return url;
}

/** An entry is `*`, a CIDR, or an address or domain with an optional port. Names are not resolved. */
function covers(entry: string, server: URL): boolean {
  if (entry === "*") return true;
  const host = hostOf(server);
  const [, network, length] = /^(.+)\/(\d+)$/.exec(entry) ?? [];
  if (network !== undefined) return isWithin(host, network, Number(length));
  const [, bracketed, plain, port = ""] = /^(?:\[(.+)\]|([^:]+)):([^:]*)$/.exec(entry) ?? [];
  const name = bracketed ?? plain ?? entry;
  if (name === "" || (port !== "" && port !== String(portOf(server)))) return false;
  if (isIP(name) !== 0) return isWithin(host, name, isIP(name) === 4 ? 32 : 128);
  if (isIP(host) !== 0) return false;
  // `example.com` covers itself and its subdomains; `.example.com` and `*.example.com` only the latter.
  const domain = domainToASCII(name.replace(/^\*?\./, ""));
  return domain !== "" && (host.endsWith(`.${domain}`) || (host === domain && !/^\*?\./.test(name)));
}

function isWithin(address: string, network: string, length: number): boolean {
  const [own, family] = [isIP(address), isIP(network)];
  // An IPv4 range also covers IPv4-mapped addresses.
  if (own === 0 || family === 0 || family > own || length > (family === 4 ? 32 : 128)) return false;
  const range = new BlockList();
  range.addSubnet(network, length, family === 4 ? "ipv4" : "ipv6");
  return range.check(address, own === 4 ? "ipv4" : "ipv6");
}
