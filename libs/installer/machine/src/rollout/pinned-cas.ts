// The CAs whose keys may give this machine requests. `ca.crt` is not enough: machines update it from ConfigMaps, so a user who can
// edit those could add a CA. A machine therefore pins its CA once, and follows a rotation only to a CA that a pinned one has
// cross-signed. A CA counts while it is both pinned and in `ca.crt`.
import { X509Certificate } from "node:crypto";
import { writeWhole } from "@keelson/adapters/whole-file";
import { bundleOf, certificatesIn, isSignedBy, textOf } from "@keelson/pki";
import type { MachineFiles } from "../files.ts";
import { trustedCas } from "../pki/shared-keys.ts";

export function pinnedCasFile({ pki }: MachineFiles): string {
  return pki("rollout-ca.crt");
}

/** Does nothing once there is a pin. `issued`: a certificate that the cluster CA has issued to this machine, if it has one. */
export function pinCas(files: MachineFiles, issued: string | undefined): void {
  if (textOf(pinnedCasFile(files)) !== undefined) return;
  const cas = certificatesIn(trustedCas(files)).filter((ca) => issued === undefined || isSignedBy(issued, ca));
  if (cas.length > 0) writeWhole(pinnedCasFile(files), bundleOf(cas));
}

export function acceptedCas(files: MachineFiles): readonly string[] {
  return withKeyAmong(certificatesIn(trustedCas(files)), pinnedCas(files));
}

/** `crossSigned` may come from anyone: only its signatures count. */
export function followCrossSigned(files: MachineFiles, crossSigned: readonly string[]): void {
  const trusted = certificatesIn(trustedCas(files));
  if (acceptedCas(files).length === trusted.length) return;
  const reached = [...pinnedCas(files)];
  // The CA also signs the certificates of nodes and users, which must not extend the chain.
  const candidates = new Set(crossSigned.filter(isCa));
  for (const signer of reached)
    for (const candidate of candidates) {
      if (!isSignedBy(candidate, signer)) continue;
      candidates.delete(candidate);
      reached.push(candidate);
    }
  const next = withKeyAmong(trusted, reached);
  if (next.length > 0) writeWhole(pinnedCasFile(files), bundleOf(next));
}

function pinnedCas(files: MachineFiles): readonly string[] {
  return certificatesIn(textOf(pinnedCasFile(files)) ?? "");
}

function withKeyAmong(certificates: readonly string[], others: readonly string[]): readonly string[] {
  const keys = others.map((other) => new X509Certificate(other).publicKey);
  return certificates.filter((one) => keys.some((key) => key.equals(new X509Certificate(one).publicKey)));
}

function isCa(certificate: string): boolean {
  try {
    return new X509Certificate(certificate).ca;
  } catch {
    return false; // it is no certificate
  }
}
