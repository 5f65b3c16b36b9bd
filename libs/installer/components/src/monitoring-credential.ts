// The password of a host's metrics database, and of the metrics of its control plane. Every local user can reach loopback and read
// command lines, so the password travels only in files and environments, which belong to the cluster's owner.
import { randomBytes } from "node:crypto";
import { textOf } from "@keelson/pki";
import { monitoringAuthorization } from "@keelson/process";
import type { Layout } from "@keelson/supervisor";

export type MonitoringCredential = {
  readonly file: string;
  readonly password: string;
  /** The value of the HTTP header. */
  readonly authorization: string;
  /** For the specification of each process that reads the file, so that it exists before any of them starts. */
  readonly configFiles: Readonly<Record<string, string>>;
};

/** By file: the passwords that this process has made up, and that may not be written yet. */
const generated = new Map<string, string>();

/** The stored password, or a new one for a cluster that has none. It writes nothing, because checks build specifications too. */
export function monitoringCredential(layout: Pick<Layout, "data">): MonitoringCredential {
  const file = layout.data("monitoring.password");
  const password = textOf(file)?.trim() || (generated.get(file) ?? randomBytes(24).toString("hex"));
  generated.set(file, password);
  return { file, password, authorization: monitoringAuthorization(password), configFiles: { [file]: password } };
}
