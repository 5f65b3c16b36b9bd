// The group in admin.conf. Each admin.conf has a random one with its own ClusterRoleBinding, so it can be revoked alone.
import { randomBytes } from "node:crypto";
import type { MachineFiles } from "../files.ts";

export const adminGroupPrefix = "keelson:admin-conf:";

export function newAdminGroup(): string {
  return `${adminGroupPrefix}${randomBytes(8).toString("hex")}`;
}

/** Holds the group of a new admin.conf until its binding is created. A group without this file is never bound again. */
export function ungrantedGroupFile({ pki }: MachineFiles): string {
  return pki("admin-group.pending");
}
