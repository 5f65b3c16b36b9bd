// How a lifecycle command authenticates: with the files on this machine, or, before it has written any, with
// certificates that it issues in memory from the cluster's keys.
import { readFileSync } from "node:fs";
import { writeWhole } from "@keelson/adapters/whole-file";
import { AppError } from "@keelson/base";
import { addToKeyringFile, keyringFileName, parseKeyring } from "@keelson/components/encryption";
import type { MachineSettings } from "@keelson/lifecycle";
import { issueCertificate, type KeyPair } from "@keelson/pki";
import type { TlsMaterial } from "@keelson/ports";
import { type ApiCredentials, installerKubeconfig } from "../api/api-access.ts";
import type { MachineFiles } from "../files.ts";
import { ensureKubeconfigs, readKubeconfig } from "../pki/kubeconfigs.ts";
import { ensureCertificates } from "../pki/machine-certificates.ts";
import { installFirstCertificates } from "../pki/store-only-certificates.ts";
import { findSettings } from "../settings/machine-settings.ts";
import { storeAccess } from "../store/store-access.ts";

export type Credentials = { readonly api: () => ApiCredentials; readonly store: () => TlsMaterial };

/** The content of files below /etc/kubernetes/pki, by their names. */
export type ClusterKeys = Readonly<Record<string, string>>;

export function credentialsOnDisk(files: MachineFiles): Credentials {
  return {
    api: () => {
      const isControlPlane = findSettings(files.settings)?.role !== "worker";
      const config = readKubeconfig(isControlPlane ? installerKubeconfig(files) : files.kubeconfig("kubelet"));
      if (config === undefined) throw new AppError("machine.not-ready", "this machine has no certificate yet");
      return { ca: readFileSync(files.pki("ca.crt"), "utf8"), certificate: config.certificate, key: config.key };
    },
    store: () => storeAccess(files, []).tls,
  };
}

/** With an external CA there is no key to issue with, and the operator has put the certificates on the machine. */
export async function credentialsFromKeys(files: MachineFiles, keys: ClusterKeys): Promise<Credentials> {
  const issue = async (
    name: string,
    organizations: readonly string[],
  ): Promise<(KeyPair & { ca: string }) | undefined> => {
    const [ca, key] = [keys[`${name}.crt`], keys[`${name}.key`]];
    if (ca === undefined || key === undefined) return undefined;
    const subject = { commonName: "keelson-installer", organizations, usage: ["client"] } as const;
    return { ca, ...(await issueCertificate({ certificate: ca, key }, subject)) };
  };
  const [api, store] = [await issue("ca", ["system:masters"]), await issue("etcd/ca", [])];
  const onDisk = credentialsOnDisk(files);
  return { api: () => api ?? onDisk.api(), store: () => store ?? onDisk.store() };
}

/** Writes the cluster's keys, and issues the certificates and kubeconfig files of this control plane. A store-only machine keeps none of the keys. */
export async function installKeys(files: MachineFiles, settings: MachineSettings, keys: ClusterKeys): Promise<void> {
  if (settings.role === "store") return installFirstCertificates(files, settings, keys);
  for (const [name, text] of Object.entries(keys)) {
    if (name === keyringFileName) addToKeyringFile(files.pki(name), parseKeyring(text, `the cluster's ${name}`));
    else writeWhole(files.pki(name), text);
  }
  await ensureCertificates(files, settings);
  await ensureKubeconfigs(files, settings);
}
