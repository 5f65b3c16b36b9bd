// The kubeconfig of each user that acts from a control-plane machine, with its certificate embedded. All of them reach the API
// through this machine's own load balancer.
import { existsSync, readFileSync } from "node:fs";
import { writeWhole } from "@keelson/adapters/whole-file";
import { AppError, messageOf } from "@keelson/base";
import type { ClientConfig } from "@keelson/control";
import {
  componentUsers,
  type ManagedCertificate,
  namesOf,
  nodeUser,
  renderKubeconfig,
  renewDue,
  validityOf,
} from "@keelson/pki";
import type { MachineFiles } from "../files.ts";
import { kubeconfigAt } from "../kubeconfig-cache.ts";
import { machinePorts, ownAddress } from "../listeners.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { newAdminGroup, ungrantedGroupFile } from "./admin-group.ts";
import { caFiles } from "./shared-keys.ts";

export type User = { readonly commonName: string; readonly organizations?: readonly string[] };

/** As in kubeadm: it bypasses RBAC, so only a CA rotation revokes it. */
const superAdmin: User = { commonName: "kubernetes-super-admin", organizations: ["system:masters"] };

/** The URL of the API for what runs on this machine. */
export function frontUrl({ address }: Pick<MachineSettings, "address">): string {
  return `https://${ownAddress(address)}:${machinePorts.front}`;
}

/** Named as in kubeadm: `admin.conf`. */
export function certificatesInKubeconfigs(
  files: MachineFiles,
  settings: MachineSettings,
): readonly ManagedCertificate[] {
  const { admin: _, proxy, ...others } = componentUsers;
  // With an external CA it exists only if the administrator has provided it.
  const hasSuperAdmin = [caFiles(files, "cluster").keyFile, files.kubeconfig("super-admin")].some(existsSync);
  const users = {
    ...(hasSuperAdmin ? { "super-admin": superAdmin } : {}),
    ...others,
    "kube-proxy": proxy,
    kubelet: nodeUser(settings.name),
  };
  const server = frontUrl(settings);
  return [
    adminCertificate(files, server),
    ...Object.entries(users).map(([name, user]) => kubeconfigCertificate(files, { name, user, server })),
  ];
}

/** Renewal keeps its groups: only `grantAdmins` changes them, once the new ones have access. */
function adminCertificate(files: MachineFiles, server: string): ManagedCertificate {
  const known = adminGroups(files);
  const group = newAdminGroup();
  const user = { commonName: componentUsers.admin.commonName, organizations: known ?? [group] };
  const certificate = kubeconfigCertificate(files, { name: "admin", user, server });
  if (known !== undefined) return certificate;
  return {
    ...certificate,
    write: (pair) => {
      writeWhole(ungrantedGroupFile(files), group);
      certificate.write(pair);
    },
  };
}

/** Undefined when admin.conf is missing or has no certificate. */
export function adminGroups(files: MachineFiles): readonly string[] | undefined {
  const certificate = readKubeconfig(files.kubeconfig("admin"))?.certificate ?? "";
  return validityOf(certificate) === undefined ? undefined : namesOf(certificate).organizations;
}

export function kubeconfigCertificate(
  files: MachineFiles,
  { name, user, server }: { readonly name: string; readonly user: User; readonly server: string },
): ManagedCertificate {
  const authority = caFiles(files, "cluster");
  const path = files.kubeconfig(name);
  const ca = (): string => readFileSync(authority.certificateFile, "utf8");
  return {
    name: `${name}.conf`,
    subject: { ...user, usage: ["client"] },
    authority,
    read: () => readKubeconfig(path)?.certificate,
    write: (pair) =>
      writeWhole(path, renderKubeconfig({ user: user.commonName, servers: [server], ca: ca(), ...pair })),
    isWhole: () => {
      const known = readKubeconfig(path);
      return known?.servers[0] === server && known.ca === ca();
    },
  };
}

/** Writes the kubeconfigs that are missing, due or outdated. Returns their names. */
export async function ensureKubeconfigs(
  files: MachineFiles,
  settings: MachineSettings,
  nowMs = Date.now(),
): Promise<readonly string[]> {
  const issued = await renewDue({ authorities: [], held: certificatesInKubeconfigs(files, settings) }, nowMs);
  return issued.map((name) => name.replace(/\.conf$/, ""));
}

/** Undefined if the file is missing. Throws AppError `kubeconfig.invalid`, with its path, if it is damaged. */
export function readKubeconfig(path: string): ClientConfig | undefined {
  if (!existsSync(path)) return undefined;
  try {
    return kubeconfigAt(path);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    const remedy =
      "Correct it. On a control plane with the CA's key you can delete it instead, and the agent writes a new one";
    throw new AppError(error.code, `cannot use ${path}: ${messageOf(error)}. ${remedy}`, { cause: error });
  }
}
