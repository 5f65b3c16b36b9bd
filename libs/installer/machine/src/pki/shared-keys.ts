// The CAs and the other keys that all control-plane machines share, under kubeadm's file names. `keelson init` creates them; a
// control-plane machine that joins gets them from the Secret kube-system/kubeadm-certs.
import { existsSync, readFileSync } from "node:fs";
import { createNatsUserKey } from "@keelson/adapters/nkey";
import { writeWhole } from "@keelson/adapters/whole-file";
import { AppError } from "@keelson/base";
import { natsUserClasses } from "@keelson/components";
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
