// Gives this machine's admin.conf its access. A group is bound once, when it is new: if its binding is gone later, the credential
// was revoked, and admin.conf is replaced by one with another group.
import { readFileSync, rmSync } from "node:fs";
import { type ClusterRoleBinding, resources } from "@keelson/api";
import { must } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import {
  componentUsers,
  isExternal,
  type KeyPair,
  kubeletClientCommonName,
  reissue,
  textOf,
  validityOf,
} from "@keelson/pki";
import { apiAt, apiOf, eventually, refused } from "../api/api-access.ts";
import type { MachineFiles } from "../files.ts";
import { adminGroupPrefix, newAdminGroup, ungrantedGroupFile } from "../pki/admin-group.ts";
import { adminGroups, frontUrl, kubeconfigCertificate } from "../pki/kubeconfigs.ts";
import { loadSettings } from "../settings/machine-settings.ts";
import { adminConfName, clusterRoleBinding, credentialBinding } from "./bindings.ts";

const bindings = resources.clusterrolebindings;
const accessLimitMs = 60_000;

/** Keelson's kubelets know this user by name; those of Kubernetes ask RBAC. */
const kubeletClientBinding = clusterRoleBinding("keelson:apiserver-kubelet-client", "system:kubelet-api-admin", {
  kind: "User",
  name: kubeletClientCommonName,
});

/**
 * When this resolves, admin.conf works. `client` comes from `withAdmin`, and the machine's settings must be saved. It may be
 * called at any time, also beside the agent. Throws AppError `machine.refused` or `machine.not-ready`.
 */
export async function grantAdmins(client: ApiClient, files: MachineFiles): Promise<void> {
  if (!(await exists(client, kubeletClientBinding.metadata?.name ?? ""))) await create(client, kubeletClientBinding);
  const settings = loadSettings(files.settings);
  const server = frontUrl(settings);
  const adminConf = (group: string) =>
    kubeconfigCertificate(files, { name: "admin", server, user: { ...componentUsers.admin, organizations: [group] } });
  const bind = (group: string): Promise<void> =>
    create(
      client,
      credentialBinding(
        group,
        { name: adminConfName(settings.name), role: "cluster-admin" },
        { kind: "Group", name: group },
      ),
    );

  const group = adminGroups(files)?.find((one) => one.startsWith(adminGroupPrefix));
  // Read before the binding: the file is removed only after the binding exists.
  if (group !== undefined && textOf(ungrantedGroupFile(files)) === group) {
    await bind(group);
    rmSync(ungrantedGroupFile(files), { force: true });
    return untilAccepted(() => apiOf(files.kubeconfig("admin")));
  }
  if (group !== undefined && (await exists(client, group))) return;

  // It was revoked, or is in system:masters. The file stays as it is until its replacement works.
  const newGroup = newAdminGroup();
  const replacement = adminConf(newGroup);
  if (isExternal(replacement)) return;
  const pairs: KeyPair[] = [];
  const expiresMs = validityOf(replacement.read() ?? "")?.toMs ?? 0;
  await reissue({ ...replacement, write: (pair) => void pairs.push(pair) }, Date.now(), expiresMs);
  const pair = must(pairs[0], "a certificate was issued");
  await bind(newGroup);
  await untilAccepted(() => apiAt([server], { ca: readFileSync(files.pki("ca.crt"), "utf8"), ...pair }));
  replacement.write(pair);
}

async function exists(client: ApiClient, name: string): Promise<boolean> {
  const found = await client.get(bindings, name);
  if (found.ok || found.status.code === 404) return found.ok;
  throw refused(`the ClusterRoleBinding ${name}`, found.status);
}

async function create(client: ApiClient, binding: ClusterRoleBinding): Promise<void> {
  const created = await client.create(bindings, binding);
  if (!created.ok && created.status.reason !== "AlreadyExists")
    throw refused(`the ClusterRoleBinding ${binding.metadata?.name}`, created.status);
}

/** The authorizer sees a new binding a moment after it was written. */
async function untilAccepted(connect: () => ApiClient): Promise<void> {
  const client = connect();
  try {
    await eventually("access with admin.conf", accessLimitMs, async () =>
      (await client.get(bindings, "cluster-admin")).ok ? true : undefined,
    );
  } finally {
    client.close();
  }
}
