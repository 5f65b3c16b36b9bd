// What a client checks of a server's certificate after OpenSSL has verified its chain: the name, and the few points in
// which OpenSSL is more lenient than Go's crypto/x509. Messages are Go's, since users search for them.
import { subjectOfCertificate } from "@keelson/base";
import { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import type { DetailedPeerCertificate, PeerCertificate } from "node:tls";

const serverAuth = "1.3.6.1.5.5.7.3.1";
const hostName = /^\w[\w-]*(\.\w[\w-]*)*\.?$/;

/** A replacement for Node's `checkServerIdentity`, for a client that trusts `roots`. */
export function serverCertificateCheck(
  roots: readonly X509Certificate[],
): (host: string, peer: PeerCertificate) => Error | undefined {
  // A bundle may hold a server's own certificate. It is no issuer, whatever its key usage says.
  const leaves = roots.filter((root) => !root.ca && !isVersion1(root));
  const isSignedByLeaf = (link: X509Certificate): boolean =>
    leaves.some((leaf) => link.checkIssued(leaf) && link.verify(leaf.publicKey));
  return (host, peer) => {
    const certificate = new X509Certificate(peer.raw);
    const chain = chainOf(peer);
    const anchor = chain.findIndex(({ raw }) => roots.some((root) => root.raw.equals(raw)));
    // What the server sends beyond the first trusted certificate does not count.
    const path = anchor < 0 ? chain : chain.slice(0, anchor + 1);
    if (path.some(({ ext_key_usage: purposes }) => purposes?.includes(serverAuth) === false))
      return failure("INVALID_PURPOSE", "certificate specifies an incompatible key usage");
    if (anchor !== 0 && leaves.length > 0 && path.some(({ raw }) => isSignedByLeaf(new X509Certificate(raw))))
      return failure("INVALID_CA", "certificate signed by unknown authority: its issuer is not a CA");
    const problem = nameProblem(certificate, host);
    return problem === undefined ? undefined : failure("ERR_TLS_CERT_ALTNAME_INVALID", problem);
  };
}

/** Only subject alternative names count; Node would fall back to the Common Name. */
function nameProblem(certificate: X509Certificate, host: string): string | undefined {
  if (isIP(host) !== 0) {
    if (certificate.checkIP(host) !== undefined) return undefined;
    const addresses = alternativeNames(certificate, "IP Address");
    return addresses.length === 0
      ? `cannot validate certificate for ${host} because it doesn't contain any IP SANs`
      : `certificate is valid for ${addresses.join(", ")}, not ${host}`;
  }
  const names = alternativeNames(certificate, "DNS");
  if (names.some((name) => matches(name.toLowerCase(), host.toLowerCase()))) return undefined;
  if (names.length > 0) return `certificate is valid for ${names.join(", ")}, not ${host}`;
  return subjectOfCertificate(certificate.raw)?.commonName === host
    ? "certificate relies on legacy Common Name field, use SANs instead"
    : `certificate is not valid for any names, but wanted to match ${host}`;
}

/** A wildcard stands for the whole first label. The host may end in a dot. */
function matches(name: string, host: string): boolean {
  if (name === host) return true;
  if (!hostName.test(host)) return false;
  const relative = host.replace(/\.$/, "");
  return name === relative || (name !== "*" && name === relative.replace(/^[^.]+/, "*"));
}

/** Node quotes a name with special characters and escapes its commas, so such a name matches no host. */
function alternativeNames({ subjectAltName = "" }: X509Certificate, type: "DNS" | "IP Address"): readonly string[] {
  return subjectAltName
    .split(", ")
    .flatMap((entry) => (entry.startsWith(`${type}:`) ? entry.slice(type.length + 1) : []));
}

/** The server's certificate and its issuers. Node links a self-signed certificate to itself. */
function chainOf(peer: PeerCertificate): readonly PeerCertificate[] {
  const chain = new Set([peer as Partial<DetailedPeerCertificate> & PeerCertificate]);
  for (const { issuerCertificate } of chain) if (issuerCertificate !== undefined) chain.add(issuerCertificate);
  return [...chain];
}

/** Such a certificate has no extensions, so it cannot say that it is a CA. It lacks the version, tagged [0]. */
function isVersion1({ raw }: X509Certificate): boolean {
  const contentOf = (at: number): number => at + 2 + Math.max(0, raw.readUInt8(at + 1) - 0x80);
  return raw[contentOf(contentOf(0))] !== 0xa0;
}

/** The codes are OpenSSL's and Node's. */
function failure(code: string, problem: string): Error {
  return Object.assign(new Error(`x509: ${problem}`), { code });
}
