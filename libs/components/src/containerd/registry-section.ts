// The last section of containerd's config.toml, which the cluster's registries file replaces while the node runs.
import { existsSync, readFileSync } from "node:fs";

export const registryTable = 'plugins."io.containerd.grpc.v1.cri".registry';
export const registrySectionStart = `  [${registryTable}]\n`;
export const defaultRegistrySection = `${registrySectionStart}    config_path = "/etc/containerd/certs.d"\n`;

export function withRegistrySection(config: string, section: string): string {
  return config.slice(0, config.indexOf(registrySectionStart)) + section;
}

/** A new configuration for `file` with the registries that it has now, so that they apply before the API is reachable. */
export function keepingRegistrySection(file: string, config: string): string {
  const before = existsSync(file) ? readFileSync(file, "utf8") : "";
  return before.includes(registrySectionStart)
    ? withRegistrySection(config, before.slice(before.indexOf(registrySectionStart)))
    : config;
}
