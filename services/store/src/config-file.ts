// Reads etcd's configuration file into settings by flag name.
import { isRecord, messageOf } from "@keelson/base";
import type { FlagSpec } from "@keelson/process";
import type { Findings } from "./flags.ts";
import { reportUnknownKey } from "./unknown-settings.ts";

/** Reads a configuration file into a plain value. Throws an error that is fit to show to the user. */
export type LoadFile = (path: string) => unknown;

type Reading = Findings & { readonly flags: FlagSpec };

/** The value of `--config-file`, which is needed before the other flags are parsed. */
export function configFileOf(argv: readonly string[], env: Readonly<Record<string, string>>): string | undefined {
  for (const [index, argument] of argv.entries()) {
    const match = /^--?config-file(?:=(.*))?$/s.exec(argument);
    if (match !== null) return match[1] ?? argv[index + 1];
  }
  return env["ETCD_CONFIG_FILE"];
}

/** The file's settings by flag name. */
export function readConfigFile(path: string, loadFile: LoadFile, reading: Reading): Record<string, string> {
  try {
    return flatten(loadFile(path), reading);
  } catch (error) {
    reading.problems.push(`cannot read --config-file ${path}: ${messageOf(error)}`);
    return {};
  }
}

/** The groups of etcd's file, with the prefix that turns their keys into flag names. */
const groups: ReadonlyMap<string, string> = new Map([
  ["client-transport-security", ""],
  ["peer-transport-security", "peer-"],
  ["socket-options", "socket-"],
  ["discovery-config", "discovery-"],
  ["discovery-secure", "discovery-"],
  ["discovery-auth", "discovery-"],
]);

/** Keys within groups whose flag has another name. */
const renamed: ReadonlyMap<string, string> = new Map([
  ["allowed-cn", "client-cert-allowed-cn"],
  ["allowed-hostname", "client-cert-allowed-hostname"],
  ["crl-file", "client-crl-file"],
  ["skip-client-san-verification", "peer-skip-client-san-verification"],
  ["peer-allowed-cn", "peer-cert-allowed-cn"],
  ["peer-allowed-hostname", "peer-cert-allowed-hostname"],
  ["peer-client-crl-file", "peer-crl-file"],
  ["discovery-username", "discovery-user"],
]);

function flatten(file: unknown, { flags, problems, warnings }: Reading): Record<string, string> {
  const settings: Record<string, string> = {};
  const visit = (map: object, group: string | undefined): void => {
    for (const [key, value] of Object.entries(map) as [string, unknown][]) {
      if (value === null || value === "") continue;
      const joined = `${groups.get(group ?? "") ?? ""}${key}`;
      const name = group === undefined ? joined : (renamed.get(joined) ?? joined);
      const flag = Object.hasOwn(flags, name) ? flags[name] : undefined;
      if (groups.has(name) && isRecord(value)) visit(value, name);
      else if (flag !== undefined) settings[name] = flagText(flag, value);
      // etcd skips every unknown key. A misspelt TLS setting would leave a port open, so that is an error here.
      else if (group?.endsWith("-security") === true) problems.push(`unknown setting in ${group}: ${key}`);
      else reportUnknownKey(name, { flags, problems, warnings });
    }
  };
  if (isRecord(file)) visit(file, undefined);
  else if (file !== null && file !== undefined) problems.push("the configuration file must hold a map of settings");
  return settings;
}

/** A value as it is written on the command line. etcd's file is YAML 1.1, and gives durations in nanoseconds. */
function flagText(flag: FlagSpec[string], value: unknown): string {
  if (Array.isArray(value)) return value.map(String).join(",");
  if (flag.kind === "duration" && flag.unit === undefined && typeof value === "number") return `${value}ns`;
  const text = String(value);
  if (flag.kind !== "bool") return text;
  return /^(y|yes|on)$/i.test(text) ? "true" : /^(n|no|off)$/i.test(text) ? "false" : text;
}
