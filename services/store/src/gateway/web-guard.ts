// Protects against CSRF and DNS rebinding. A web page can send requests to a reachable store without being able to read
// the responses, which is enough for a write. So a request's Origin must be listed in `--cors`, and without TLS its
// Host must be listed in `--host-whitelist`.
import type { HttpRequest } from "@keelson/ports";

export type WebRules = {
  /** Origins whose pages may use the API; `*`: all. */
  readonly origins: readonly string[];
  /** Host header values accepted without TLS; empty or `*`: any. */
  readonly hosts: readonly string[];
};

export type WebVerdict =
  | { readonly allowed: true; readonly headers: Readonly<Record<string, string>> }
  | { readonly allowed: false; readonly status: 403 | 421; readonly message: string };

/** Checks an HTTP request's Origin and Host headers. */
export function checkWebRequest(request: Pick<HttpRequest, "headers">, rules: WebRules, secure: boolean): WebVerdict {
  const host = hostName(request.headers["host"] ?? "");
  if (!secure && !isAllowedHost(host, rules.hosts)) {
    return { allowed: false, status: 421, message: `the host ${host} is not in --host-whitelist\n` };
  }
  const origin = request.headers["origin"];
  if (origin === undefined) return { allowed: true, headers: {} };
  // WebSocket libraries send the server's own address as the origin. No page is served there.
  const isOwnOrigin = origin === `${secure ? "https" : "http"}://${request.headers["host"]}`;
  if (isOwnOrigin && (secure || host === "localhost" || isAddress(host))) return { allowed: true, headers: {} };
  if (!rules.origins.includes("*") && !rules.origins.includes(origin)) {
    return { allowed: false, status: 403, message: "the origin is not in --cors\n" };
  }
  return {
    allowed: true,
    headers: {
      "access-control-allow-origin": rules.origins.includes("*") ? "*" : origin,
      "access-control-allow-methods": "POST, GET, OPTIONS, PUT, DELETE",
      "access-control-allow-headers": "accept, content-type, authorization",
      vary: "Origin",
    },
  };
}

function isAllowedHost(host: string, hosts: readonly string[]): boolean {
  return hosts.length === 0 || hosts.includes("*") || hosts.includes(host) || host === "localhost" || isAddress(host);
}

/** An IP address is not subject to DNS rebinding. */
function isAddress(host: string): boolean {
  return /^[\d.]+$/.test(host) || host.startsWith("[");
}

function hostName(host: string): string {
  return host.replace(/:\d+$/, "");
}
