// Keeps other web sites out: checks of Host and Origin, and the content security policy. Pure.
import type { IncomingHttpHeaders } from "node:http";

/**
 * The origin under which the browser reached the dashboard; undefined for a host name that is not the dashboard's, as
 * after DNS rebinding. Without a public URL, those are the names of loopback, on any port so that tunnels work.
 */
export function ownOrigin({ host = "" }: IncomingHttpHeaders, publicUrl: URL | undefined): string | undefined {
  const name = host.toLowerCase();
  if (publicUrl !== undefined) return name === publicUrl.host ? publicUrl.origin : undefined;
  return /^(?:127\.0\.0\.1|localhost|\[::1\])(?::\d{1,5})?$/.test(name) ? `http://${name}` : undefined;
}

/** The editor and the terminal add style elements, which carry the nonce. No script can turn text into markup. */
export function securityHeaders(origin: string, nonce: string): Readonly<Record<string, string>> {
  const policy = [
    "default-src 'none'",
    "script-src 'self'",
    `style-src 'self' 'nonce-${nonce}'`,
    "img-src 'self'",
    `connect-src 'self' ${origin.replace(/^http/, "ws")}`,
    "base-uri 'none'",
    "form-action 'none'",
    "frame-ancestors 'none'",
    "require-trusted-types-for 'script'",
  ];
  return {
    "content-security-policy": policy.join("; "),
    "cross-origin-opener-policy": "same-origin",
    "cross-origin-resource-policy": "same-origin",
    "referrer-policy": "same-origin",
    "x-content-type-options": "nosniff",
  };
}
