// The certificates of a cluster as data: whose they are, who signs them and where they lie. Whatever kind of cluster it is, they
// are renewed here, when two thirds of their life are over. Whoever uses one reads it again by itself.
import { X509Certificate } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { AppError } from "@keelson/base";
import { writeWhole } from "@keelson/adapters/whole-file";
import { isPair, issueCertificate, type KeyPair, type LeafSubject, lifeOf, ownerOf } from "./authority.ts";
import { dueMs } from "./succession.ts";

export type AuthorityFiles = {
  /** As people name it: `ca`, `etcd-ca`. */
  readonly name: string;
  readonly commonName: string;
  /** Whom to trust: for some years two. */
  readonly certificateFile: string;
  /** Absent where people sign elsewhere: then its certificates are left alone. */
  readonly keyFile: string;
};

export type Held = {
  /** As people name it: `apiserver`, `admin.conf`. */
  readonly name: string;
  readonly subject: LeafSubject;
  /** Undefined: the cluster signs it when its owner asks. */
  readonly authority: AuthorityFiles | undefined;
  /** PEM; undefined where there is none. */
  readonly read: () => string | undefined;
  readonly write: (pair: KeyPair) => void;
  /** False for one that has to be made anew before its time. */
  readonly isWhole: () => boolean;
};

export type Certificates = {
  readonly authorities: readonly AuthorityFiles[];
  readonly held: readonly Held[];
  /** Writes what is made of them. */
  readonly publish?: () => void;
};

/** In two files, `NAME.crt` and `NAME.key`. */
export function heldInFiles(
  path: string,
  of: Pick<Held, "name" | "subject"> & { readonly authority: AuthorityFiles },
): Held {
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
 * Makes what is missing or due; returns the names of what is new. Throws AppError `certificate.no-authority` for one that is
 * missing and that people sign elsewhere, after all others.
 */
export async function renewDue(certificates: Certificates, nowMs: number): Promise<readonly string[]> {
  const made: string[] = [];
  let problem: AppError | undefined;
  for (const one of certificates.held) {
    if (!mustRenew(one, nowMs)) continue;
    try {
      await renew(one, nowMs);
      made.push(one.name);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      problem ??= error;
    }
  }
  if (problem !== undefined) throw problem;
  certificates.publish?.();
  return made;
}

export async function renew({ name, authority, subject, write }: Held, nowMs: number): Promise<void> {
  const signer = authority === undefined ? undefined : signerOf(authority);
  if (signer === undefined)
    throw new AppError("certificate.no-authority", `${name} is signed elsewhere: its authority's key is not here`);
  write(await issueCertificate(signer, subject, nowMs));
}

function mustRenew(one: Held, nowMs: number): boolean {
  const known = one.read();
  if (known === undefined) return one.authority !== undefined;
  if (one.authority === undefined || isForeign(one)) return false;
  return isDue(known, nowMs) || !one.isWhole() || !covers(known, one.subject);
}

/** True when two thirds of its life are over, and for what is no certificate. */
export function isDue(certificate: string, nowMs: number): boolean {
  const life = lifeOf(certificate);
  return life === undefined || nowMs >= dueMs(life);
}

/** A machine may have a new address since, and files of kubeadm another name than servers here ask for. */
function covers(certificate: string, { addresses = [], commonName }: LeafSubject): boolean {
  const known = new X509Certificate(certificate);
  return (
    known.subject.split("\n").includes(`CN=${commonName}`) &&
    addresses.every((address) => known.checkIP(address) !== undefined)
  );
}

/** The authority's certificate that signs now, with its key; undefined where people sign elsewhere. */
export function signerOf({ certificateFile, keyFile }: AuthorityFiles): KeyPair | undefined {
  const key = textOf(keyFile);
  const certificate = key === undefined ? undefined : ownerOf(key, textOf(certificateFile) ?? "");
  return key === undefined || certificate === undefined ? undefined : { certificate, key };
}

/** Whether people brought it themselves: its authority is another one, or signs elsewhere. */
export function isForeign({ authority, read }: Held): boolean {
  if (authority === undefined) return false;
  const signer = signerOf(authority);
  if (signer === undefined) return true;
  try {
    return new X509Certificate(read() ?? "").issuer !== new X509Certificate(signer.certificate).subject;
  } catch {
    return false; // it is no certificate: it is made anew
  }
}

export function textOf(path: string): string | undefined {
  return existsSync(path) ? readFileSync(path, "utf8") : undefined;
}
