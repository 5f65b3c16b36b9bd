// Reads etcd's configuration file into settings by flag name.
import { type FlagSpec, parseFlags } from "@keelson/process";
import { storeFlags } from "./flags.ts";

/** Reads a configuration file into a plain value. Throws an error that is fit to show to the user. */
export type LoadFile = (path: string) => unknown;

type Reading = { readonly flags: FlagSpec; readonly problems: string[]; readonly warnings: string[] };

/** Settings by flag name from the file that `--config-file` names, if it does. */
export function readConfigFile(
  argv: readonly string[],
  env: Readonly<Record<string, string>>,
  { loadFile, ...reading }: Reading & { readonly loadFile: LoadFile },
): Record<string, string> {
  const path = configFileOf(argv, env);
  if (path === undefined) return {};
  try {
    return flatten(loadFile(path), reading);
  } catch (error) {
    reading.problems.push(
      `cannot read --config-file ${path}: ${error instanceof Error ? error.message : String(error)}`,
    );
    return {};
  }
}

export function configFileOf(argv: readonly string[], env: Readonly<Record<string, string>>): string | undefined {
  const given = parseFlags(
    { "config-file": storeFlags["config-file"] },
    { argv: onlyConfigFile(argv), env, envPrefix: "ETCD" },
  );
  return given.ok ? given.values["config-file"] : undefined;
}

function onlyConfigFile(argv: readonly string[]): string[] {
  const at = argv.findIndex((argument) => /^--?config-file(=|$)/.test(argument));
  return at < 0 ? [] : argv.slice(at, at + 2).filter((_argument, i) => i === 0 || !(argv[at] as string).includes("="));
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
      if (groups.has(name) && isMap(value)) visit(value, name);
      else if (flag !== undefined) settings[name] = flagText(flag, value);
      // etcd skips every unknown key. A misspelt TLS setting would leave a port open, so that is an error here.
      else if (group?.endsWith("-security") === true) problems.push(`unknown setting in ${group}: ${key}`);
      else warnings.push(`${name} in the configuration file has no effect: there is no such setting`);
    }
  };
  if (isMap(file)) visit(file, undefined);
  else if (file !== null && file !== undefined) problems.push("the configuration file must hold a map of settings");
  return settings;
}

function isMap(value: unknown): value is object {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** A value as it is written on the command line. etcd's file is YAML 1.1, and gives durations in nanoseconds. */
function flagText(flag: FlagSpec[string], value: unknown): string {
  if (Array.isArray(value)) return value.map(String).join(",");
  if (flag.kind === "duration" && flag.unit === undefined && typeof value === "number") return `${value}ns`;
  const text = String(value);
  if (flag.kind !== "bool") return text;
  return /^(y|yes|on)$/i.test(text) ? "true" : /^(n|no|off)$/i.test(text) ? "false" : text;
}
