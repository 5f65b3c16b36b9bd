// Reloads certificates, keys, CAs and revocation lists while the process runs, and warns before a certificate expires.
// Services build them from their flags.
import { messageOf } from "@keelson/base";
import type { Clock, Gauge, Scope, Secrets, ServerTls, Telemetry, TlsMaterial } from "@keelson/ports";
import { certificateWarningIntervalMs, certificateWarningMs, tlsReloadMs } from "./limits.ts";
import { LiveFiles } from "./live-files.ts";

export type TlsFiles = {
  readonly certFile: string;
  readonly keyFile: string;
  readonly caFile: string | undefined;
  readonly requireClientCertificate: boolean;
  /** The certificate revocation list. */
  readonly revocationFile: string | undefined;
  /** A client certificate must have one of these common names, or be valid for one of these hosts. */
  readonly allowedCommonNames: readonly string[] | undefined;
  readonly allowedHostnames: readonly string[] | undefined;
  /** OpenSSL's names of cipher suites of TLS 1.2, joined by colons; undefined: the platform's. */
  readonly ciphers: string | undefined;
  /** The same for key exchange groups. */
  readonly curves?: string | undefined;
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
  /** Generate a self-signed certificate and key when they are missing. They are not verified. */
  readonly selfSigned?: SelfSigned | undefined;
};

export type SelfSigned = { readonly hosts: readonly string[]; readonly validMs: number };

export type TlsVersion = "TLSv1.2" | "TLSv1.3";

/** The defaults of a listener: client certificates are optional and their names are not checked. */
export const usualTls: Omit<TlsFiles, "certFile" | "keyFile" | "caFile"> = {
  requireClientCertificate: false,
  revocationFile: undefined,
  allowedCommonNames: undefined,
  allowedHostnames: undefined,
  ciphers: undefined,
  minVersion: "TLSv1.2",
  maxVersion: "TLSv1.3",
};

type Material = {
  readonly certificate: string;
  readonly key: string;
  readonly ca: string | undefined;
  readonly revoked?: string | undefined;
};

/** A certificate with its key and CA. */
export class LivePair extends LiveFiles<Material> implements TlsMaterial {
  get certificate(): string {
    return this.current.certificate;
  }

  get key(): string {
    return this.current.key;
  }

  get ca(): string | undefined {
    return this.current.ca;
  }
}

/** A listener's certificate and its requirements for client certificates. */
export class LiveTls extends LivePair implements ServerTls {
  readonly requireClientCertificate: boolean;
  readonly allowedCommonNames: readonly string[] | undefined;
  readonly allowedHostnames: readonly string[] | undefined;
  readonly ciphers: string | undefined;
  readonly minVersion: TlsVersion;
  readonly maxVersion: TlsVersion;
  readonly curves?: string | undefined;
  readonly isUnverified: boolean;

  #revoked: { readonly text: string; readonly serials: ReadonlySet<string> } | undefined;

  /**
   * `readRevoked` returns the serial numbers in a revocation list, or undefined when it is unreadable, in which case
   * the previous list stays in force. Throws AppError `file.unreadable`.
   */
  constructor(
    files: TlsFiles,
    readFile: (path: string) => string,
    readRevoked: (path: string) => readonly string[] | undefined = () => undefined,
  ) {
    const { certFile, keyFile, caFile, revocationFile } = files;
    let known: string | undefined;
    const revoked = (): string | undefined =>
      revocationFile === undefined ? undefined : (known = readRevoked(revocationFile)?.join(" ") ?? known);
    const optional = (path: string | undefined): string | undefined =>
      path === undefined ? undefined : readFile(path);
    super(() => ({
      certificate: readFile(certFile),
      key: readFile(keyFile),
      ca: optional(caFile),
      revoked: revoked(),
    }));
    this.requireClientCertificate = files.requireClientCertificate;
    this.allowedCommonNames = files.allowedCommonNames;
    this.allowedHostnames = files.allowedHostnames;
    this.ciphers = files.ciphers;
    this.curves = files.curves;
    this.minVersion = files.minVersion;
    this.maxVersion = files.maxVersion;
    this.isUnverified = files.selfSigned !== undefined;
  }

  get revoked(): ReadonlySet<string> | undefined {
    const text = this.current.revoked;
    if (text === undefined) return undefined;
    if (this.#revoked?.text !== text) this.#revoked = { text, serials: new Set(text.split(" ")) };
    return this.#revoked.serials;
  }
}

export type TlsWatchOptions = {
  readonly scope: Scope;
  readonly clock: Clock;
  readonly telemetry: Telemetry;
  readonly secrets: Pick<Secrets, "certificateEndsMs">;
  /** Labelled by purpose: `client`, `peer`, `serving`, `store`, `api`, `kubelet`. */
  readonly certificates: readonly { readonly port: string; readonly tls: Credentials }[];
};

/** Reloadable credentials. There is no certificate when a token is used. */
type Credentials = { readonly certificate: string | undefined; reload(): boolean };

/** Reloads changed files and reports certificate expiry, until the scope stops. */
export function watchCertificates({ scope, clock, telemetry, secrets, certificates }: TlsWatchOptions): void {
  if (certificates.length === 0) return;
  const { logger, metrics } = telemetry;
  const reloads = metrics.counter("keelson_tls_reloads_total", "Changes of TLS files, by result.");
  const ends = metrics.gauge(
    "keelson_certificate_ends_timestamp_seconds",
    "Expiry time of the certificate in use, in seconds since the Unix epoch.",
  );
  const expiryOf = expiryReader(secrets);
  const warnedMs = new Map<string, number>();
  const lastErrors = new Map<string, string>();
  scope.run("tls-files", async () => {
    for (const { port, tls } of certificates) recordExpiry(port, expiryOf(tls), ends);
    while (!scope.stopped) {
      for (const { port, tls } of certificates) {
        try {
          const changed = tls.reload();
          lastErrors.delete(port);
          if (changed) {
            reloads.add(1, { port, result: "taken" });
            logger.log("info", "reloaded the TLS files", { port });
            recordExpiry(port, expiryOf(tls), ends);
          }
        } catch (error) {
          // The same error recurs at every check, so log it only once.
          if (lastErrors.get(port) === messageOf(error)) continue;
          lastErrors.set(port, messageOf(error));
          reloads.add(1, { port, result: "refused" });
          logger.log("warn", "kept the old TLS files: the new ones cannot be used", { port, error: messageOf(error) });
        }
        const endsMs = expiryOf(tls);
        const now = clock.wallMs();
        const due = now - (warnedMs.get(port) ?? Number.NEGATIVE_INFINITY) >= certificateWarningIntervalMs;
        if (endsMs === undefined || endsMs - now > certificateWarningMs || !due) continue;
        warnedMs.set(port, now);
        const message =
          endsMs <= now ? "the certificate has expired and will be rejected" : "the certificate expires soon";
        logger.log(endsMs <= now ? "error" : "warn", message, { port, ends: new Date(endsMs).toISOString() });
      }
      await scope.sleep(tlsReloadMs);
    }
  });
}

function recordExpiry(port: string, endsMs: number | undefined, ends: Gauge): void {
  if (endsMs !== undefined) ends.set(endsMs / 1000, { port });
}

/** Returns a certificate's expiry time. It is cached, because it is needed every few seconds. */
function expiryReader(secrets: TlsWatchOptions["secrets"]): (tls: Credentials) => number | undefined {
  const known = new WeakMap<Credentials, { readonly certificate: string; readonly endsMs: number | undefined }>();
  return (tls) => {
    const { certificate } = tls;
    if (certificate === undefined) return undefined;
    let found = known.get(tls);
    if (found?.certificate !== certificate) {
      found = { certificate, endsMs: secrets.certificateEndsMs(certificate) };
      known.set(tls, found);
    }
    return found.endsMs;
  };
}
