// Certificates of the API server from the files that its flags name.
import type { ClientTls, TlsMaterial } from "@keelson/ports";
import { LiveTls, usualTls } from "@keelson/process";
import type { TlsFiles } from "./tls-files.ts";

/** Reloads the files when they change; undefined without a certificate. */
export function liveTls(
  { certificate, key, ca }: TlsFiles,
  read: (path: string) => string,
  protocol: Partial<typeof usualTls> = {},
): LiveTls | undefined {
  if (certificate === undefined || key === undefined) return undefined;
  return new LiveTls({ ...usualTls, ...protocol, certFile: certificate, keyFile: key, caFile: ca }, read);
}

/** The current contents of the files. A CA without a certificate is allowed. */
export function tlsOf(files: TlsFiles, read: (path: string) => string): Partial<TlsMaterial> | undefined {
  if (files.certificate === undefined && files.key === undefined && files.ca === undefined) return undefined;
  return {
    ...(files.certificate === undefined ? {} : { certificate: read(files.certificate) }),
    ...(files.key === undefined ? {} : { key: read(files.key) }),
    ...(files.ca === undefined ? {} : { ca: read(files.ca) }),
  };
}

/**
 * TLS settings for connections to kubelets. As upstream, their certificates are not verified without a CA, since many
 * are self-signed.
 */
export function kubeletTls(files: TlsFiles, tls: Partial<TlsMaterial> | undefined): ClientTls {
  if (files.ca !== undefined) return tls ?? {};
  return {
    isUnverified: true,
    get certificate() {
      return tls?.certificate;
    },
    get key() {
      return tls?.key;
    },
  };
}
