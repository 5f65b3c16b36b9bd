// `url("https://example.com:80/path?a=b")`: absolute URIs and absolute paths, as Go's url.ParseRequestURI reads them.
import { concatBytes, text as decodeUtf8, toHex, utf8 } from "@keelson/base";
import { fail } from "../runtime/failure.ts";
import type { Meter } from "../runtime/meter.ts";
import { Opaque } from "../runtime/value.ts";
import { global, member, type Overload, scans } from "./overload.ts";

const type = "kubernetes.URL";

type Parts = { readonly scheme: string; readonly host: string; readonly path: string; readonly query: string };

class Url extends Opaque {
  readonly typeName = type;
  readonly identity: string;
  readonly parts: Parts;
  constructor(text: string, parts: Parts) {
    super();
    this.identity = parts.scheme + text.slice(parts.scheme.length);
    this.parts = parts;
  }
}

export function urls(): readonly Overload[] {
  const getter = (name: string, read: (parts: Parts) => string): Overload =>
    member(`${name}(${type}): string`, ({ parts, identity }: Url, meter: Meter) => {
      meter.work(identity.length);
      return read(parts);
    });
  return [
    global(`url(string): ${type}`, urlOf, scans(0, { size: (size) => size })),
    global("isURL(string): bool", isRequestUri),
    getter("getScheme", ({ scheme }) => scheme),
    getter("getHost", ({ host }) => host),
    getter("getHostname", ({ host }) => host.replace(/:\d*$/, "").replace(/^\[(.*)\]$/, "$1")),
    getter("getPort", ({ host }) => /:(\d*)$/.exec(host)?.[1] ?? ""),
    getter("getEscapedPath", ({ path }) => escapePath(path)),
    member(`getQuery(${type}): map<string, list<string>>`, ({ parts }: Url, meter: Meter) => {
      meter.work(10 * parts.query.length);
      return parseQuery(parts.query);
    }),
  ];
}

export function isRequestUri(text: string): boolean {
  return typeof parse(text) !== "string";
}

/** Undefined for a valid URI. */
export function requestUriProblem(text: string): string | undefined {
  const parsed = parse(text);
  return typeof parsed === "string" ? `parse ${JSON.stringify(text)}: ${parsed}` : undefined;
}

/** A request has no fragment, so it is cut off only after the whole text has passed. */
function urlOf(text: string): Url {
  const parts = parse(text.split("#", 1)[0] ?? "");
  const problem = requestUriProblem(text) ?? parts;
  if (typeof problem === "string") fail(`URL parse error during conversion from string: ${problem}`);
  return new Url(text, problem);
}

const badEscape = /%(?![\da-fA-F]{2})/;

/** The parts, or what is wrong. */
function parse(text: string): Parts | string {
  if (text === "") return "empty url";
  if (/[^ -~\u0080-\uffff]/.test(text)) return "net/url: invalid control character in URL";
  if (text.startsWith(":")) return "missing protocol scheme";
  const [, written = "", rest = "", query = ""] =
    /^(?:([A-Za-z][A-Za-z\d+.-]*):)?([^?]*)(?:\?(.*))?$/s.exec(text) ?? [];
  const scheme = written.toLowerCase();
  if (!rest.startsWith("/")) {
    if (scheme === "" && text !== "*") return "invalid URI for request";
    return { scheme, host: "", path: scheme === "" ? text : "", query };
  }
  const [, authority = "", path = rest] = (scheme === "" ? null : /^\/\/([^/]*)(.*)$/s.exec(rest)) ?? [];
  const at = authority.lastIndexOf("@");
  const host = authority.slice(at + 1);
  if (/[^\w.:~!$&'()*+,;=%@-]/.test(authority.slice(0, at + 1))) return "net/url: invalid userinfo";
  if (badEscape.test(authority) || badEscape.test(path)) return "invalid URL escape";
  return hostProblem(host) ?? { scheme, host: unescape(host), path, query };
}

function hostProblem(host: string): string | undefined {
  const isBracketed = host.startsWith("[");
  if (isBracketed && !host.includes("]")) return "missing ']' in host";
  const port = isBracketed ? host.slice(host.lastIndexOf("]") + 1) : (/:[^:]*$/.exec(host)?.[0] ?? "");
  if (!/^(?::\d*)?$/.test(port)) return `invalid port ${JSON.stringify(port)} after host`;
  const invalid = /[ #\\^`{|}]/.exec(host)?.[0];
  if (invalid !== undefined) return `invalid character ${JSON.stringify(invalid)} in host name`;
  return /%(?!25)[0-7]/.test(host) ? "invalid URL escape" : undefined;
}

function unescape(text: string): string {
  if (!text.includes("%")) return text;
  const pieces = text.split(/%([\da-fA-F]{2})/);
  return decodeUtf8(
    concatBytes(
      pieces.map((piece, index) => (index % 2 === 0 ? utf8(piece) : Uint8Array.of(Number.parseInt(piece, 16)))),
    ),
  );
}

/** A path that is escaped correctly stays as it was written. */
function escapePath(path: string): string {
  if (/^[\w.~!$&'()*+,;=:@/%[\]-]*$/.test(path)) return path;
  return unescape(path).replaceAll(/[^\w.~$&+,;=:@/-]+/g, (run) =>
    toHex(utf8(run)).toUpperCase().replaceAll(/../g, "%$&"),
  );
}

/** Malformed pairs are left out. */
function parseQuery(query: string): ReadonlyMap<string, readonly string[]> {
  const values = new Map<string, string[]>();
  for (const pair of query.replaceAll("+", " ").split("&")) {
    if (pair === "" || pair.includes(";") || badEscape.test(pair)) continue;
    const [name = "", ...rest] = pair.split("=").map(unescape);
    const list = values.get(name) ?? [];
    list.push(rest.join("="));
    values.set(name, list);
  }
  return values;
}
