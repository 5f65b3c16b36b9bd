// All certificates that a machine holds, in the form in which `@keelson/local` renews and lists them.
import { readFileSync } from "node:fs";
import { advanceAuthorities, type Certificates, type Held, nodeUser, renewDue } from "@keelson/pki";
import { withAdmin } from "../api/api-access.ts";
import { heirInCluster, removeOldHeirs } from "../api/cluster-heir.ts";
import type { MachineFiles } from "../files.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { authorityFiles, authorityNames } from "./authorities.ts";
import { certificatesInKubeconfigs, readKubeconfig } from "./kubeconfigs.ts";
import { certificatesInFiles } from "./machine-certificates.ts";
import { followTrust, publishTrust } from "./trust.ts";

export function machineCertificates(files: MachineFiles, settings: MachineSettings): Certificates {
  if (settings.role === "worker") return { authorities: [], held: [workerCertificate(files, settings)] };
  return {
    authorities: authorityNames.map((name) => authorityFiles(files, name)),
    held: [...certificatesInFiles(files, settings), ...certificatesInKubeconfigs(files, settings)],
  };
}

/** The kubelet has the cluster sign it. */
function workerCertificate(files: MachineFiles, { name }: MachineSettings): Held {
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

/** Makes what is missing or due, as far as this machine can without the others. */
export async function renewAlone(files: MachineFiles, settings: MachineSettings, nowMs: number): Promise<void> {
  const certificates = machineCertificates(files, settings);
  await advanceAuthorities(certificates.authorities, nowMs);
  await renewDue(certificates, nowMs);
}

/** The same, and what needs the cluster: the heirs of authorities, and whom to trust. */
export async function renewMachine(files: MachineFiles, settings: MachineSettings, nowMs: number): Promise<void> {
  if (settings.role === "worker") return followTrust(files, settings);
  const { authorities } = machineCertificates(files, settings);
  try {
    await withAdmin(files, async (client) => {
      await advanceAuthorities(authorities, nowMs, heirInCluster(client, nowMs));
      await publishTrust(client, readFileSync(files.pki("ca.crt"), "utf8"));
      await removeOldHeirs(client, authorities);
    });
  } finally {
    await renewAlone(files, settings, nowMs);
  }
}
