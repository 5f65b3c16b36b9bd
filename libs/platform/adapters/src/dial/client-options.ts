// The options with which every client connects. Kubernetes users make certificates and DNS records for Go's clients, so
// these options bring Node's to the same verdicts. OpenSSL still builds and verifies the chain.
import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { type ConnectionOptions, createSecureContext } from "node:tls";
import { messageOf } from "@keelson/base";
import type { ClientTls } from "@keelson/ports";
import { addressAttemptMs, secureContextsMax } from "./limits.ts";
import { readPrivateKey } from "./private-key.ts";
import { readCertificates, readSystemRoots } from "./roots.ts";
import { serverCertificateCheck } from "./server-certificate.ts";

/** For `net.connect` and `tls.connect`: every address of a host is tried. */
export const tcpOptions = { autoSelectFamily: true, autoSelectFamilyAttemptTimeout: addressAttemptMs } as const;

export type TlsOptions = {
  readonly [Name in "secureContext" | "checkServerIdentity" | "rejectUnauthorized"]-?: NonNullable<
    ConnectionOptions[Name]
  >;
};

const known = new Map<string, TlsOptions>();

/** For `tls.connect`. Throws if the bundle has no certificate, or the key is unreadable or not the certificate's. */
function tlsOptions({ ca = "", certificate, key, isUnverified = false }: ClientTls): TlsOptions {
  const { env } = process;
  const trust = isUnverified ? "anybody" : ca || `${env["SSL_CERT_FILE"]}\0${env["SSL_CERT_DIR"]}`;
  const id = `${trust}\0${certificate}\0${key}`;
  let options = known.get(id);
  if (options !== undefined) return options;
  const roots = isUnverified ? [] : ca === "" ? readSystemRoots(env) : bundleRoots(ca);
  const secureContext = createSecureContext({
    ca: roots.map((root) => root.toString()),
    // Any certificate of the bundle ends a chain, also an intermediate or the server's own.
    allowPartialTrustChain: true,
    minVersion: "TLSv1.2",
    cert: certificate,
    key: key && readPrivateKey(key),
  });
  options = { secureContext, checkServerIdentity: serverCertificateCheck(roots), rejectUnauthorized: !isUnverified };
  for (const oldest of known.keys()) if (known.size >= secureContextsMax) known.delete(oldest);
  known.set(id, options);
  return options;
}

/** For `tls.connect`: the certificate must be valid for `name`, which is also sent as SNI unless it is an address. */
export function tlsOptionsFor(name: string, tls: ClientTls): TlsOptions & { readonly servername: string } {
  const options = tlsOptions(tls);
  return {
    ...options,
    servername: isIP(name) === 0 ? name.replace(/\.$/, "") : "",
    checkServerIdentity: (_, peer) => options.checkServerIdentity(name, peer),
  };
}

/** The message of a failed connection. If several addresses were tried, Node's error has none of its own. */
export function connectProblem(error: unknown): string {
  return error instanceof AggregateError ? error.errors.map(messageOf).join(", ") : messageOf(error);
}

/** A URL's host, without the brackets of an IPv6 address. */
export function hostOf({ hostname }: URL): string {
  return hostname.replace(/^\[|\]$/g, "");
}

/** A URL's port, or that of its scheme. */
export function portOf({ port, protocol }: URL): number {
  if (port !== "") return Number(port);
  return protocol === "https:" ? 443 : protocol === "http:" ? 80 : 1080;
}

function bundleRoots(pem: string): readonly X509Certificate[] {
  const roots = readCertificates(pem);
  if (roots.length === 0) throw new Error("unable to load root certificates: the CA bundle has no valid certificate");
  return roots;
}
