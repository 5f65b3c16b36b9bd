// --runtime-config: turns built-in group versions and resources off. The most specific entry decides.
import { mistypedName } from "@keelson/base";
import { createKindTable, formatApiVersion, type Kind, type KindTable } from "@keelson/api";
import { ownKinds } from "./served-kinds.ts";

/** Whether each key is enabled: `api/all`, `api/ga`, `api/beta`, `api/alpha`, `apps/v1` or `apps/v1/deployments`. */
export type RuntimeConfig = ReadonlyMap<string, boolean>;

type Findings = { readonly problems: string[]; readonly warnings: string[] };

export function parseRuntimeConfig(entries: readonly string[], { problems, warnings }: Findings): RuntimeConfig {
  const config = new Map<string, boolean>();
  const known = new Set(ownKinds.all.flatMap(keysOf));
  for (const entry of entries) {
    const [, given, value = ""] = /^([^=\s]+)(?:=(true|false|))?$/.exec(entry.trim()) ?? [];
    if (given === undefined) {
      problems.push(`--runtime-config: ${JSON.stringify(entry)} is not KEY=true or KEY=false`);
      continue;
    }
    // The core group has several spellings.
    const key = given.replace(/^(?:api)?\/(?=v1(?:\/|$))/, "").replace(/^api\/legacy$/, "v1");
    config.set(key, value !== "false");
    const meant = known.has(key) ? undefined : resourceLike(key, known);
    if (meant !== undefined) problems.push(`--runtime-config: unknown resource ${given} (did you mean ${meant}?)`);
    else if (!known.has(key) && !key.startsWith("api/"))
      warnings.push(`--runtime-config: ${given} has no effect: this server has no such API`);
    else if (value !== "false" && ["api/all", "api/beta", "api/alpha"].includes(key))
      warnings.push(`--runtime-config: ${given} adds no API: this server serves all that it has by default`);
    else if (!known.has(key)) problems.push(`--runtime-config: unknown key ${given}`);
  }
  // This entry turned the whole Metrics API off before it had a second version, and clusters rely on that.
  if (config.get("metrics.k8s.io/v1beta1") === false && !config.has("metrics.k8s.io/v1"))
    config.set("metrics.k8s.io/v1", false);
  return config;
}

/** For `GROUP/VERSION/RESOURCE`, the key of a resource of that version with nearly the same name. */
function resourceLike(key: string, known: ReadonlySet<string>): string | undefined {
  const [, version, resource] = /^((?:[^/]+\/)?v\d\w*\/)([^/]+)$/.exec(key) ?? [];
  if (version === undefined || resource === undefined) return undefined;
  const siblings = [...known].filter((one) => one.startsWith(version)).map((one) => one.slice(version.length));
  const meant = mistypedName(resource, siblings);
  return meant === undefined ? undefined : version + meant;
}

/** `config` with every version of these built-in resources turned off. */
export function withoutResources(config: RuntimeConfig, resources: readonly string[]): RuntimeConfig {
  const kinds = ownKinds.all.filter(({ resource }) => resources.includes(resource));
  return new Map([...config, ...kinds.map((kind) => [`${formatApiVersion(kind)}/${kind.resource}`, false] as const)]);
}

/** The kinds of `all` that are enabled. Custom resources always are. */
export function withoutDisabled(all: () => KindTable, config: RuntimeConfig): () => KindTable {
  if (![...config.values()].includes(false)) return all;
  const isEnabled = (kind: Kind): boolean =>
    kind.custom !== undefined ||
    keysOf(kind)
      .map((key) => config.get(key))
      .find((value) => value !== undefined) !== false;
  let last: { readonly all: KindTable; readonly enabled: KindTable } | undefined;
  return () => {
    const table = all();
    if (last?.all !== table) last = { all: table, enabled: createKindTable(table.all.filter(isEnabled)) };
    return last.enabled;
  };
}

/** The keys that apply to a kind, the most specific first. */
function keysOf(kind: Kind): readonly string[] {
  const groupVersion = formatApiVersion(kind);
  const [stage = "ga"] = /alpha|beta/.exec(kind.version) ?? [];
  return [`${groupVersion}/${kind.resource}`, groupVersion, `api/${stage}`, "api/all"];
}
