// Loads the file of `--config` and the certificates that it names.
import { messageOf } from "@keelson/base";
import { parseYaml } from "@keelson/process/yaml";
import { type PemSource, readSchedulerConfiguration, type SchedulerConfiguration } from "@keelson/scheduling";
import type { ExtenderOptions } from "./extender.ts";

export type ReadFile = (path: string) => string;

export type ConfigFile = Omit<SchedulerConfiguration, "extenders"> & {
  readonly extenders: readonly ExtenderOptions[];
  readonly warnings: readonly string[];
};

export type ConfigFileResult =
  | { readonly ok: true; readonly file: ConfigFile }
  | { readonly ok: false; readonly problems: readonly string[] };

/** Warnings and problems start with the file's path. */
export function loadConfigFile(path: string, readFile: ReadFile): ConfigFileResult {
  const inFile = (finding: string): string => `${path}: ${finding}`;
  const pem = (source: PemSource): string | undefined =>
    source === undefined ? undefined : "pem" in source ? source.pem : readFile(source.file);
  try {
    const result = readSchedulerConfiguration(parseYaml(readFile(path)));
    if (!result.ok) return { ok: false, problems: result.problems.map(inFile) };
    const extenders = result.configuration.extenders.map(({ tls, ...rest }) => ({
      ...rest,
      tls: {
        ca: pem(tls.ca),
        certificate: pem(tls.cert),
        key: pem(tls.key),
        isUnverified: tls.insecure,
        serverName: tls.serverName,
      },
    }));
    return { ok: true, file: { ...result.configuration, extenders, warnings: result.warnings.map(inFile) } };
  } catch (error) {
    // A YAML error goes on to quote the file, which may hold a key.
    return { ok: false, problems: [inFile(messageOf(error).split("\n", 1).join(""))] };
  }
}
