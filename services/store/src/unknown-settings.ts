// Settings of the configuration file and the environment that no flag stands for. etcd skips them, and real files and
// containers have some. One that resembles a setting is a typing error, though, which could leave a port open or put the
// data in another place.
import { mistypedName } from "@keelson/base";
import type { FlagSpec } from "@keelson/process";
import type { Findings } from "./flags.ts";

type Reading = Findings & { readonly flags: FlagSpec };

/** Reports a key of the configuration file that is no setting. */
export function reportUnknownKey(name: string, { flags, problems, warnings }: Reading): void {
  const meant = settingLike(name, flags);
  if (meant === undefined) warnings.push(`${name} in the configuration file has no effect: there is no such setting`);
  else problems.push(`unknown setting in the configuration file: ${name} (did you mean ${meant}?)`);
}

/** Reports each variable ETCD_… that is no setting. Kubernetes adds such variables for a Service named etcd. */
export function reportUnknownVariables(env: Readonly<Record<string, string>>, reading: Reading): void {
  const { flags, problems, warnings } = reading;
  const known = new Set(Object.keys(flags).map(variableOf));
  for (const variable of Object.keys(env).filter((name) => name.startsWith("ETCD_") && !known.has(name))) {
    const meant = settingLike(variable.slice("ETCD_".length), flags);
    if (meant === undefined) warnings.push(`${variable} has no effect: there is no such setting`);
    else problems.push(`unknown variable: ${variable} (did you mean ${variableOf(meant)}?)`);
  }
}

function settingLike(name: string, flags: FlagSpec): string | undefined {
  return mistypedName(name.replaceAll("_", "-"), Object.keys(flags));
}

function variableOf(flag: string): string {
  return `ETCD_${flag.toUpperCase().replaceAll("-", "_")}`;
}
