// Makes the table of kinds from a release's published paths and discovery documents.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { unstable } from "./short-names.ts";

type Operation = {
  readonly "x-kubernetes-action"?: string;
  readonly "x-kubernetes-group-version-kind"?: { readonly kind: string };
};
export type Paths = Readonly<Record<string, Readonly<Record<string, Operation>>>>;
type Discovery = {
  readonly resources: readonly {
    readonly name: string;
    readonly kind: string;
    readonly shortNames?: readonly string[];
    readonly categories?: readonly string[];
  }[];
};

type Subresource = { name: string; kind: string; verbs: string[] };
type Kind = {
  group: string;
  version: string;
  resource: string;
  kind: string;
  namespaced: boolean;
  shortNames?: readonly string[];
  categories?: readonly string[];
  verbs: string[];
  subresources: Subresource[];
};

/** Every resource of a stable version with its verbs, in the order of group, version and name. */
export function readKinds(paths: Paths, kubernetes: string): Kind[] {
  const kinds = new Map<string, Kind>();
  for (const [path, operations] of Object.entries(paths)) {
    const [, group = "", version = "", namespace, resource = "", subresource] =
      /^\/apis?(?:\/([^/]+))??\/(v\d[^/]*)(\/namespaces\/\{namespace\})?\/([a-z]+)(?:\/\{name\}(?:\/([a-z]+))?)?$/.exec(
        path,
      ) ?? [];
    if (resource === "" || unstable.test(version)) continue;
    const id = `${group}/${version}/${resource}`;
    const row = kinds.get(id) ?? { group, version, resource, kind: "", namespaced: false, verbs: [], subresources: [] };
    kinds.set(id, row);
    if (namespace !== undefined) row.namespaced = true;
    let target: Kind | Subresource = row;
    if (subresource !== undefined) {
      target = row.subresources.find(({ name }) => name === subresource) ?? { name: subresource, kind: "", verbs: [] };
      if (target.verbs.length === 0) row.subresources.push(target);
    }
    for (const operation of Object.values(operations)) {
      const action = operation["x-kubernetes-action"];
      if (action === undefined) continue;
      target.kind = operation["x-kubernetes-group-version-kind"]?.kind ?? "";
      target.verbs = [...new Set([...target.verbs, action])].sort();
    }
  }
  return [...kinds.values()].map((kind) => withNames(kind, kubernetes)).sort(byPlace);
}

function withNames(row: Kind, kubernetes: string): Kind {
  const { group, version, resource, kind, namespaced, verbs, subresources } = row;
  const file = group === "" ? `api__${version}.json` : `apis__${group}__${version}.json`;
  const { resources } = JSON.parse(readFileSync(join(kubernetes, "api/discovery", file), "utf8")) as Discovery;
  const { shortNames, categories } = resources.find(({ name }) => name === resource) ?? {};
  return {
    ...{ group, version, resource, kind, namespaced },
    ...(shortNames === undefined ? {} : { shortNames }),
    ...(categories === undefined ? {} : { categories }),
    ...{ verbs, subresources: subresources.sort((a, b) => (a.name < b.name ? -1 : 1)) },
  };
}

/** The core group sorts between `certificates` and `coordination`. */
function byPlace(a: Kind, b: Kind): number {
  const place = ({ group, version, resource }: Kind): string => `${group || "core"}/${version}/${resource}`;
  return place(a) < place(b) ? -1 : 1;
}
