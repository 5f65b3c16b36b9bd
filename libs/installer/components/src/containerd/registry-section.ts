// The last section of containerd's config.toml, which the cluster's registries file replaces while the node runs.
import { existsSync, readFileSync } from "node:fs";
import { AppError } from "@keelson/base";
import { configProblem } from "./check-config.ts";

export const registryTable = 'plugins."io.containerd.grpc.v1.cri".registry';
export const registrySectionStart = `  [${registryTable}]\n`;
export const defaultRegistrySection = `${registrySectionStart}    config_path = "/etc/containerd/certs.d"\n`;

export function withRegistrySection(config: string, section: string): string {
  return config.slice(0, config.indexOf(registrySectionStart)) + section;
}

/**
 * A new configuration for `file` with the registries that it has now, so that they apply before the API is reachable,
 * unless containerd rejects them. Throws AppError `local.no-containers` if it rejects the rest.
 */
export function keepingRegistrySection(file: string, config: string): string {
  const before = existsSync(file) ? readFileSync(file, "utf8") : "";
  const start = before.indexOf(registrySectionStart);
  const kept = start < 0 ? config : withRegistrySection(config, before.slice(start));
  if (kept !== config && configProblem(file, kept) === undefined) return kept;
  const problem = configProblem(file, config);
  if (problem !== undefined)
    throw new AppError("local.no-containers", `containerd rejects its configuration: ${problem}`);
  return config;
}
