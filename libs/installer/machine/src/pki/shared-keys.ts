// The CAs and the other keys that all control-plane machines share, under kubeadm's file names. `keelson init` creates them; a
// control-plane machine that joins gets them from the Secret kube-system/kubeadm-certs.
import { randomBytes } from "node:crypto";
import { existsSync, readFileSync } from "node:fs";
import { createNatsUserKey } from "@keelson/adapters/nkey";
import { writeWhole } from "@keelson/adapters/whole-file";
import { AppError } from "@keelson/base";
import { natsUserClasses } from "@keelson/components";
import { ensureKeyringFile, keyringFileName } from "@keelson/components/encryption";
import {
  type CaFiles,
  type CaRole,
  ensureCas,
  ensureServiceAccountKey,
  type KeyPair,
  kubeadmLayout,
  type PkiFiles,
  pkiFiles,
  signerOf,
} from "@keelson/pki";
import type { MachineFiles } from "../files.ts";

export const natsUsers = ["system", ...natsUserClasses] as const;

export function natsSeedFile(user: (typeof natsUsers)[number]): string {
  return `nats/${user}.seed`;
}

const relative = pkiFiles(kubeadmLayout, (name) => name);

/** Every file that is the same on all control-plane machines, relative to the PKI directory. */
export const sharedFiles: readonly string[] = [
  ...relative.cas.flatMap(({ certificateFile, keyFile }) => [certificateFile, keyFile]),
  relative.serviceAccount.publicFile,
  relative.serviceAccount.keyFile,
  ...natsUsers.map(natsSeedFile),
];

/** The file of the recovery key: the passphrase that the cluster's backups are encrypted with, unless the user names another. */
export const backupPassphraseFile = "backup-passphrase";

/** The shared files that a cluster of 0.8 or earlier lacks until all its machines are upgraded, as its backups do. */
export const encryptionFiles: readonly string[] = [keyringFileName, backupPassphraseFile];

/** Returns 160 random bits in groups of hexadecimal digits, which a person can copy from paper. */
export function newBackupPassphrase(): string {
  return randomBytes(20)
    .toString("hex")
    .replaceAll(/(.{5})(?=.)/g, "$1-");
}

export function ensureBackupPassphrase({ pki }: MachineFiles): void {
  if (!existsSync(pki(backupPassphraseFile))) writeWhole(pki(backupPassphraseFile), `${newBackupPassphrase()}\n`);
}

/** Creates the missing `encryptionFiles` of a new cluster. */
export function ensureEncryptionFiles(files: MachineFiles): void {
  ensureKeyringFile(files.pki(keyringFileName));
  ensureBackupPassphrase(files);
}

/** The content of the machine's file of generated keys, if it has one. */
export function keyringTextOf({ pki }: MachineFiles): string | undefined {
  return existsSync(pki(keyringFileName)) ? readFileSync(pki(keyringFileName), "utf8") : undefined;
}

export function machinePki({ pki }: MachineFiles): PkiFiles {
  return pkiFiles(kubeadmLayout, pki);
}

export function caFiles(files: MachineFiles, role: CaRole): CaFiles {
  return machinePki(files).ca(role);
}

/** The cluster's CA certificates (PEM). Empty when a join that is rolled back has removed them while the agent stops. */
export function trustedCas({ pki }: MachineFiles): string {
  return existsSync(pki("ca.crt")) ? readFileSync(pki("ca.crt"), "utf8") : "";
}

/** Creates the shared files that are missing. Returns the names of new CAs, and `sa` for a new service-account key. */
export async function ensureShared(files: MachineFiles, nowMs = Date.now()): Promise<readonly string[]> {
  const pki = machinePki(files);
  const created = [...(await ensureCas(pki.cas, nowMs)), ...((await ensureServiceAccountKey(pki)) ? ["sa"] : [])];
  for (const file of natsUsers.map((user) => files.pki(natsSeedFile(user))))
    if (!existsSync(file)) writeWhole(file, `${createNatsUserKey().seed}\n`);
  return created;
}

/** The CA that signs now. Throws AppError `certificate.no-authority` for an external CA. */
export function readCa(files: MachineFiles, role: CaRole): KeyPair {
  const ca = caFiles(files, role);
  const signer = signerOf(ca);
  if (signer !== undefined) return signer;
  throw new AppError("certificate.no-authority", `${ca.keyFile}, the key of the CA ${ca.name}, is missing`);
}
