// The headers that the proxy forwards. Hop-by-hop headers are dropped (RFC 9110, section 7.6.1); the rest keep their
// order, letter case and repetitions.
import type { IncomingMessage } from "node:http";
import type { HeaderEdit, HttpHeaders } from "@keelson/ports";

const hopByHop = new Set([
  "connection",
  "keep-alive",
  "proxy-connection",
  "te",
  "trailer",
  "transfer-encoding",
  "upgrade",
  // Node's server has already handled it.
  "expect",
  "http2-settings",
]);

/** Fields that are not lists. Of several, an HTTP/2 peer gets the first, as from nginx. */
const singletons = new Set([
  "age",
  "content-disposition",
  "content-length",
  "content-location",
  "content-range",
  "content-type",
  "date",
  "etag",
  "expires",
  "last-modified",
  "location",
  "retry-after",
  "server",
]);

type Message = Pick<IncomingMessage, "headers" | "rawHeaders">;

/**
 * Returns name, value, name, value…. `replaced` overrides the message's headers with these lower-case names, and an
 * empty value removes one. That includes spellings with underscores, which CGI and WSGI map to the same variable.
 */
export function passedHeaders({ headers, rawHeaders }: Message, replaced: HttpHeaders = {}): string[] {
  // Without its length, a body would be read as the next message.
  const named = (headers.connection?.toLowerCase().split(/\s*,\s*/) ?? []).filter((name) => name !== "content-length");
  const passed: string[] = [];
  for (let at = 0; at + 1 < rawHeaders.length; at += 2) {
    const [name = "", value = ""] = [rawHeaders[at], rawHeaders[at + 1]];
    const known = name.toLowerCase();
    if (known.startsWith(":") || hopByHop.has(known) || named.includes(known)) continue;
    if (!Object.hasOwn(replaced, known.replaceAll("_", "-"))) passed.push(name, value);
  }
  for (const [name, value] of Object.entries(replaced)) if (value !== "" || name === "host") passed.push(name, value);
  return passed;
}

/** Applies `edits` to name, value, name, value…. */
export function edited(lines: string[], edits: readonly HeaderEdit[] = []): string[] {
  const canonical = (name: string): string => name.toLowerCase().replaceAll("_", "-");
  return edits.reduce((present, edit) => {
    const isKept = (_: string, at: number): boolean => canonical(present[at - (at % 2)] ?? "") !== canonical(edit.name);
    const kept = edit.action === "add" ? present : present.filter(isKept);
    return edit.action === "remove" ? kept : [...kept, edit.name, edit.value];
  }, lines);
}

/** The same as an object, which is what HTTP/2 takes. Node rejects most repeated fields there, so they are merged. */
export function byName(lines: readonly string[]): Record<string, string | string[]> {
  const headers: Record<string, string | string[]> = Object.create(null) as Record<string, string | string[]>;
  for (let at = 0; at + 1 < lines.length; at += 2) {
    const [name, value] = [(lines[at] as string).toLowerCase(), lines[at + 1] as string];
    const present = headers[name];
    if (present === undefined) headers[name] = value;
    else if (name === "set-cookie") headers[name] = [present, value].flat();
    else if (!singletons.has(name)) headers[name] = [present, value].join(name === "cookie" ? "; " : ", ");
  }
  return headers;
}

export type RequestProblem = { readonly status: number; readonly text: string };

/** Finds what Node's parser lets pass, but a backend could read differently than the proxy (RFC 9112, 3.2 and 6.1). */
export function problemOf({ headers, rawHeaders }: Message): RequestProblem | undefined {
  if (rawHeaders.filter((name, at) => at % 2 === 0 && name.toLowerCase() === "host").length > 1)
    return { status: 400, text: "the request has more than one Host header" };
  if ((headers["transfer-encoding"] ?? "chunked").toLowerCase() !== "chunked")
    return { status: 501, text: "only the transfer coding chunked is supported" };
  return undefined;
}

/** Whether the request has a body, of whatever length. */
export function hasBody({ headers }: Pick<IncomingMessage, "headers">): boolean {
  return headers["transfer-encoding"] !== undefined || (headers["content-length"] ?? "0") !== "0";
}
