// Chooses the certificate of each TLS handshake of the reverse proxy, and checks certificates that users supply.
import { createPrivateKey, X509Certificate } from "node:crypto";
import { createSecureContext, type SecureContext, type SecureContextOptions, type Server } from "node:tls";
import type { ServerCertificate } from "@keelson/ports";

type CertificateFor = (serverName: string) => ServerCertificate | undefined;
type SniCallback = (name: string, done: (error: Error | null, context?: SecureContext) => void) => void;

export function sniCallback(certificateFor: CertificateFor): SniCallback {
  const contexts = new WeakMap<ServerCertificate, SecureContext>();
  const contextFor = (name: string): SecureContext | undefined => {
    const material = certificateFor(name);
    if (material === undefined) return undefined;
    let context = contexts.get(material);
    if (context === undefined) contexts.set(material, (context = createSecureContext(optionsOf(material))));
    return context;
  };
  return (name, done) => {
    try {
      done(null, contextFor(name.toLowerCase()));
    } catch {
      done(null); // invalid certificate in the Secret: serve the default one
    }
  };
}

/** Node asks for no certificate when a client sends no name, so the server's own is replaced whenever it has changed. */
export function followDefaultCertificate(server: Server, certificateFor: CertificateFor): void {
  let current: ServerCertificate | undefined;
  const refresh = (): void => {
    const wanted = certificateFor("");
    if (wanted === current) return;
    server.setSecureContext(wanted === undefined ? {} : optionsOf(wanted));
    current = wanted;
  };
  refresh();
  server.prependListener("connection", refresh);
}

export function certificateNames(material: ServerCertificate): readonly string[] | undefined {
  try {
    createSecureContext(optionsOf(material));
    const leaf = new X509Certificate(material.certificate);
    // OpenSSL does not compare a certificate with a key of another type.
    if (!leaf.checkPrivateKey(createPrivateKey(material.key))) return undefined;
    const names = leaf.subjectAltName?.split(", ") ?? [];
    return names.filter((name) => name.startsWith("DNS:")).map((name) => name.slice("DNS:".length).toLowerCase());
  } catch {
    return undefined;
  }
}

function optionsOf({ certificate, key }: ServerCertificate): SecureContextOptions {
  return { cert: certificate, key, minVersion: "TLSv1.2" };
}
