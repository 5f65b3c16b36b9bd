// The certificates of a store-only machine. It has no CA's key: the first ones are issued while it joins, and control planes
// deliver the later ones.
import { writeWhole } from "@keelson/adapters/whole-file";
import { AppError } from "@keelson/base";
import { issueCertificate, type ManagedCertificate } from "@keelson/pki";
import type { MachineFiles } from "../files.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { loopbackAddresses } from "./machine-certificates.ts";
import { machinePki } from "./shared-keys.ts";

/** All that it gets of the cluster's shared files. The first and the last verify the generation after a restore. */
export const trustFiles: readonly string[] = ["ca.crt", "etcd/ca.crt", "sa.pub"];

const names: ReadonlySet<string> = new Set(["etcd-server", "etcd-peer", "etcd-healthcheck-client"]);

export function storeOnlyCertificates(
  files: MachineFiles,
  { name, address }: Pick<MachineSettings, "name" | "address">,
): readonly ManagedCertificate[] {
  const hostSans = [name, "localhost", ...loopbackAddresses(address), address];
  return machinePki(files)
    .certificates({ hostName: name, hostSans, apiserverSans: [], dnsDomain: "" })
    .filter((one) => names.has(one.name));
}

/** `keys`: the cluster's, by their paths under pki/. Throws AppError `certificate.no-authority`. */
export async function installFirstCertificates(
  files: MachineFiles,
  settings: Pick<MachineSettings, "name" | "address">,
  keys: Readonly<Record<string, string>>,
): Promise<void> {
  for (const [file, text] of Object.entries(keys)) if (trustFiles.includes(file)) writeWhole(files.pki(file), text);
  const [certificate, key] = [keys["etcd/ca.crt"], keys["etcd/ca.key"]];
  for (const one of storeOnlyCertificates(files, settings)) {
    if (certificate !== undefined && key !== undefined)
      one.write(await issueCertificate({ certificate, key }, one.subject));
    else if (one.read() === undefined)
      throw new AppError(
        "certificate.no-authority",
        `the store has an external CA: put the certificate ${one.name} and its key into ${files.pki("etcd")}`,
      );
  }
}
