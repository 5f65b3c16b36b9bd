// All certificates of a machine, and their periodic renewal.
import { existsSync, readFileSync } from "node:fs";
import { type Certificates, type ManagedCertificate, nodeUser, renewDue, rotateOnSchedule } from "@keelson/pki";
import { withAdmin } from "../api/api-access.ts";
import { nextCaInCluster, removeObsoleteNextCas } from "../api/next-ca.ts";
import type { MachineFiles } from "../files.ts";
import { certificatesInKubeconfigs, readKubeconfig } from "../pki/kubeconfigs.ts";
import { certificatesInFiles } from "../pki/machine-certificates.ts";
import { machinePki } from "../pki/shared-keys.ts";
import { storeOnlyCertificates } from "../pki/store-only-certificates.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { followTrust, publishTrust } from "./trust.ts";

export function machineCertificates(files: MachineFiles, settings: MachineSettings): Certificates {
  if (settings.role === "worker") return { authorities: [], held: [workerCertificate(files, settings)] };
  if (settings.role === "store") return { authorities: [], held: storeOnlyCertificates(files, settings) };
  return {
    authorities: machinePki(files).cas,
    held: [...certificatesInFiles(files, settings), ...certificatesInKubeconfigs(files, settings)],
  };
}

/** The kubelet requests and renews it. */
function workerCertificate(files: MachineFiles, { name }: MachineSettings): ManagedCertificate {
  const user = "kubelet";
  return {
    name: `${user}.conf`,
    subject: { ...nodeUser(name), usage: ["client"] },
    authority: undefined,
    read: () => readKubeconfig(files.kubeconfig(user))?.certificate,
    write: () => undefined,
    isWhole: () => true,
  };
}

/** Issues what is missing or due, without the API. */
export async function renewAlone(files: MachineFiles, settings: MachineSettings, nowMs: number): Promise<void> {
  const certificates = machineCertificates(files, settings);
  if (settings.role === "control-plane")
    await rotateOnSchedule(certificates, { pki: machinePki(files), wallMs: nowMs });
  await renewDue(certificates, nowMs);
}

/** The same, and then what needs the API: the next CAs and the published trust bundle. */
export async function renewMachine(files: MachineFiles, settings: MachineSettings, nowMs: number): Promise<void> {
  const pki = machinePki(files);
  await renewAlone(files, settings, nowMs);
  // A rotation on demand distributes the trust bundle itself.
  if (existsSync(pki.rotationFile)) return;
  if (settings.role === "worker") return followTrust(files, settings);
  await withAdmin(files, async (client) => {
    const findNextCa = (steadyMs: number) => nextCaInCluster(client, steadyMs);
    await rotateOnSchedule(machineCertificates(files, settings), { pki, wallMs: nowMs, findNextCa });
    await publishTrust(client, readFileSync(pki.ca("cluster").certificateFile, "utf8"));
    await removeObsoleteNextCas(client, pki.cas);
  });
  await renewAlone(files, settings, nowMs);
}
