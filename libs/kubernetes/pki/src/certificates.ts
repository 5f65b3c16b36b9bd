// The certificates of a cluster as data: their subjects, their CAs and their files. Every kind of cluster renews them here.
// Programs reload the files by themselves.
import { existsSync, readFileSync } from "node:fs";
import { writeWhole } from "@keelson/adapters/whole-file";
import { AppError, must } from "@keelson/base";
import { isRenewalDue, type RenewalInput, validityOfReplacement } from "./renewal.ts";
import { matchesSubject } from "./subject.ts";
import {
  bundleOf,
  dayMs,
  hasIssuerName,
  isPair,
  isSignedBy,
  issueCertificate,
  type KeyPair,
  leafDays,
  type LeafSubject,
  ownerOf,
  validityOf,
} from "./x509.ts";

export type CaFiles = {
  /** As commands show it: `ca`, `etcd-ca`. */
  readonly name: string;
  readonly commonName: string;
  /** The trust bundle. It holds two CAs during a rotation. */
  readonly certificateFile: string;
  /** Missing for an external CA, whose certificates are left alone. */
  readonly keyFile: string;
};

export type ManagedCertificate = {
  /** As commands show it: `apiserver`, `admin.conf`. */
  readonly name: string;
  readonly subject: LeafSubject;
  /** Undefined: its owner requests it with a CertificateSigningRequest. */
  readonly authority: CaFiles | undefined;
  /** PEM; undefined when it is missing. */
  readonly read: () => string | undefined;
  readonly write: (pair: KeyPair) => void;
  /** False when its files are inconsistent, so that it must be reissued early. */
  readonly isWhole: () => boolean;
};

export type Certificates = {
  readonly authorities: readonly CaFiles[];
  readonly held: readonly ManagedCertificate[];
  /** Writes the files that are derived from them. */
  readonly publish?: () => void;
};

/** A certificate in two files, `PATH.crt` and `PATH.key`. */
export function certificateInFiles(
  path: string,
  of: Pick<ManagedCertificate, "name" | "subject"> & { readonly authority: CaFiles },
): ManagedCertificate {
  const [certificateFile, keyFile] = [`${path}.crt`, `${path}.key`];
  return {
    ...of,
    read: () => (existsSync(keyFile) ? textOf(certificateFile) : undefined),
    write: ({ certificate, key }) => {
      writeWhole(keyFile, key);
      writeWhole(certificateFile, certificate);
    },
    isWhole: () => isPair({ certificate: textOf(certificateFile) ?? "", key: textOf(keyFile) ?? "" }),
  };
}

/**
 * Issues what is missing, due, for other names or from an earlier CA, and returns the names. Throws AppError
 * `certificate.no-authority`, after issuing all others, when a certificate of an external CA is missing.
 */
export async function renewDue(certificates: Certificates, nowMs: number): Promise<readonly string[]> {
  const issued: string[] = [];
  const fallbackMs = (lastIssuedMs(certificates) ?? 0) + leafDays * dayMs;
  let problem: AppError | undefined;
  for (const one of certificates.held) {
    if (!mustRenew(one, nowMs)) continue;
    try {
      await reissue(one, nowMs, validityOf(one.read() ?? "")?.toMs ?? fallbackMs);
      issued.push(one.name);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      problem ??= error;
    }
  }
  if (problem !== undefined) throw problem;
  certificates.publish?.();
  return issued;
}

/**
 * Renews on request, for a full lifetime from `nowMs`. Throws AppError `certificate.no-authority` for an external CA, and
 * `certificate.clock` when the CA is not valid at `nowMs`.
 */
export async function renew(one: ManagedCertificate, nowMs: number): Promise<void> {
  const { fromMs, toMs } = renewalInput(one, requireSigner(one), nowMs).ca;
  if (nowMs < fromMs || nowMs >= toMs) {
    const [now, from, to] = [nowMs, fromMs, toMs].map(dayOf);
    const text = `the clock says ${now}, but the CA of ${one.name} is valid from ${from} to ${to}`;
    throw new AppError("certificate.clock", `${text}: set the clock, or run keelson certs rotate-ca`);
  }
  await reissue(one, nowMs, 0);
}

/** Issues a replacement that is valid at least until `atLeastUntilMs`, whatever the clock says. */
export async function reissue(one: ManagedCertificate, nowMs: number, atLeastUntilMs: number): Promise<void> {
  const signer = requireSigner(one);
  const validity = validityOfReplacement(renewalInput(one, signer, nowMs), atLeastUntilMs);
  const { certificate, key } = await issueCertificate(signer, { ...one.subject, validity }, nowMs);
  one.write({ certificate: bundleOf([certificate, ...intermediates(one, signer, nowMs)]), key });
}

function requireSigner({ name, authority }: ManagedCertificate): KeyPair {
  const signer = authority === undefined ? undefined : signerOf(authority);
  if (signer !== undefined) return signer;
  throw new AppError("certificate.no-authority", `${name} has an external CA: that CA's key is not on this machine`);
}

function renewalInput({ subject }: ManagedCertificate, signer: KeyPair, nowMs: number): RenewalInput {
  return { nowMs, ca: must(validityOf(signer.certificate), "a signer is a certificate"), lifetimeMs: subject.validMs };
}

/** A server sends the cross-signed CA along, so that clients that know only the previous CA can still verify it. */
function intermediates({ authority, subject }: ManagedCertificate, signer: KeyPair, nowMs: number): readonly string[] {
  if (authority === undefined || subject.usage.includes("client")) return [];
  const crossSigned = ownerOf(signer.key, textOf(crossSignedFile(authority)) ?? "");
  return crossSigned !== undefined && nowMs < (validityOf(crossSigned)?.toMs ?? 0) ? [crossSigned] : [];
}

export function crossSignedFile({ certificateFile }: CaFiles): string {
  return certificateFile.replace(/\.crt$/, "-cross.crt");
}

function mustRenew(one: ManagedCertificate, nowMs: number): boolean {
  if (one.authority === undefined) return false;
  const current = one.read();
  if (current === undefined) return true;
  if (isExternal(one)) return false;
  const signer = requireSigner(one);
  const validity = validityOf(current);
  return (
    validity === undefined ||
    isRenewalDue(validity, renewalInput(one, signer, nowMs)) ||
    !one.isWhole() ||
    !matchesSubject(current, one.subject) ||
    !isSignedBy(current, signer.certificate)
  );
}

/** When the newest certificate of our own CAs was issued, by the clock of that moment. Undefined when there is none. */
export function lastIssuedMs({ held }: Certificates): number | undefined {
  const expiries = held.flatMap((one) => (isExternal(one) ? [] : (validityOf(one.read() ?? "")?.toMs ?? [])));
  return expiries.length === 0 ? undefined : Math.max(...expiries) - leafDays * dayMs;
}

/** The certificate of the CA that signs now, with its key. Undefined for an external CA. */
export function signerOf({ certificateFile, keyFile }: CaFiles): KeyPair | undefined {
  const key = textOf(keyFile);
  const certificate = key === undefined ? undefined : ownerOf(key, textOf(certificateFile) ?? "");
  return key === undefined || certificate === undefined ? undefined : { certificate, key };
}

/** Whether the administrator manages it: another CA issued it, or its CA's key is not here. */
export function isExternal({ authority, read }: ManagedCertificate): boolean {
  if (authority === undefined) return false;
  const signer = signerOf(authority);
  if (signer === undefined) return true;
  const current = read() ?? "";
  return validityOf(current) !== undefined && !hasIssuerName(current, signer.certificate);
}

export function textOf(path: string): string | undefined {
  return existsSync(path) ? readFileSync(path, "utf8") : undefined;
}

export function dayOf(ms: number): string {
  return new Date(ms).toISOString().slice(0, 10);
}
