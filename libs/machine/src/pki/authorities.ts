// The authorities of a cluster and what else all its control-plane machines hold in common, by the names that kubeadm gives
// them. `keelson init` makes them; a control-plane machine that joins gets them from the Secret kube-system/kubeadm-certs.
import { existsSync } from "node:fs";
import { AppError } from "@keelson/base";
import { type AuthorityFiles, createSigningKey, ensureAuthorities, type KeyPair, signerOf } from "@keelson/pki";
import { createNatsUserKey } from "@keelson/adapters/nkey";
import { natsUserClasses } from "@keelson/components";
import { writeWhole } from "@keelson/adapters/whole-file";
import type { MachineFiles } from "../files.ts";

/** By what they vouch for. A certificate of one port opens no other. */
export const authorities = {
  cluster: { file: "ca", commonName: "kubernetes" },
  store: { file: "etcd/ca", commonName: "etcd-ca" },
  "front-proxy": { file: "front-proxy-ca", commonName: "front-proxy-ca" },
  nats: { file: "nats/ca", commonName: "nats-ca" },
} as const;

export type AuthorityName = keyof typeof authorities;

export const natsUsers = ["system", ...natsUserClasses] as const;

export function natsSeedFile(user: (typeof natsUsers)[number]): string {
  return `nats/${user}.seed`;
}

/** Every file that all control-plane machines need alike. */
export const sharedFiles: readonly string[] = [
  ...Object.values(authorities).flatMap(({ file }) => [`${file}.crt`, `${file}.key`]),
  "sa.pub",
  "sa.key",
  ...natsUsers.map(natsSeedFile),
];

export const authorityNames = Object.keys(authorities) as readonly AuthorityName[];

/** By the names of kubeadm: `etcd-ca`. */
export function authorityFiles({ pki }: MachineFiles, name: AuthorityName): AuthorityFiles {
  const { file, commonName } = authorities[name];
  return {
    name: file.replace("/", "-"),
    commonName,
    certificateFile: pki(`${file}.crt`),
    keyFile: pki(`${file}.key`),
  };
}

/** Makes what is missing. Returns the names of new authorities. */
export async function ensureShared(files: MachineFiles, nowMs = Date.now()): Promise<readonly string[]> {
  const { pki } = files;
  const all = authorityNames.map((name) => authorityFiles(files, name));
  const made = [...(await ensureAuthorities(all, nowMs))];
  if (!existsSync(pki("sa.key"))) {
    const { privateKey, publicKey } = await createSigningKey();
    writeWhole(pki("sa.key"), privateKey);
    writeWhole(pki("sa.pub"), publicKey);
    made.push("sa");
  }
  for (const user of natsUsers)
    if (!existsSync(pki(natsSeedFile(user)))) writeWhole(pki(natsSeedFile(user)), `${createNatsUserKey().seed}\n`);
  return made;
}

/** Throws AppError `certificate.no-authority` where people sign elsewhere. */
export function readAuthority(files: MachineFiles, name: AuthorityName): KeyPair {
  const known = authorityFiles(files, name);
  const signer = signerOf(known);
  if (signer !== undefined) return signer;
  throw new AppError("certificate.no-authority", `${known.keyFile}, the key of authority ${known.name}, is not here`);
}
