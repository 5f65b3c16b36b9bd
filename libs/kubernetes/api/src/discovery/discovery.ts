// Discovery documents, computed from the kind table: the legacy lists and both versions of aggregated discovery. The
// API server picks one by the Accept header.
import { encodeBase64 } from "@keelson/base";
import { formatApiVersion } from "../object/kube-object.ts";
import { isStored, type Kind, type Subresource } from "../kinds/kind.ts";
import { compareVersions, type GroupInfo, type KindTable } from "../kinds/kind-table.ts";

type Document = Readonly<Record<string, unknown>>;

/** `GET /api`. `serverAddress` is `host:port`. */
export function apiVersionsDocument(serverAddress: string): Document {
  return {
    kind: "APIVersions",
    versions: ["v1"],
    serverAddressByClientCIDRs: [{ clientCIDR: "0.0.0.0/0", serverAddress }],
  };
}

/** `GET /apis`. */
export function apiGroupListDocument(kinds: KindTable): Document {
  return {
    kind: "APIGroupList",
    apiVersion: "v1",
    groups: kinds.groups.filter((info) => info.group !== "").map(groupEntry),
  };
}

/** `GET /apis/<group>`; undefined for an unknown group. */
export function apiGroupDocument(kinds: KindTable, group: string): Document | undefined {
  const info = kinds.groups.find((known) => known.group === group && group !== "");
  return info === undefined ? undefined : { kind: "APIGroup", apiVersion: "v1", ...groupEntry(info) };
}

function groupEntry({ group, versions }: GroupInfo): Document {
  const entries = versions.map((version) => ({ groupVersion: `${group}/${version}`, version }));
  return { name: group, versions: entries, preferredVersion: entries[0] };
}

/** SHA-256 in hex. */
type Sha256 = (text: string) => string;

/**
 * `GET /api/v1`, `GET /apis/<group>/<version>`; undefined for an unknown group version. With `sha256`, each stored
 * resource has its `storageVersionHash`.
 */
export function apiResourceListDocument(
  kinds: KindTable,
  group: string,
  version: string,
  sha256?: Sha256,
): Document | undefined {
  const known = kinds.ofGroupVersion(group, version);
  if (known.length === 0) return undefined;
  const resources = known.flatMap((kind) => [
    {
      ...resourceEntry(kind),
      ...(sha256 && isStored(kind) && { storageVersionHash: storageVersionHash(kind, kinds, sha256) }),
    },
    ...kind.subresources.map((subresource) => subresourceEntry(kind, subresource)),
  ]);
  resources.sort((a, b) => (a.name < b.name ? -1 : 1));
  const groupVersion = formatApiVersion({ group, version });
  return { kind: "APIResourceList", ...(group === "" ? {} : { apiVersion: "v1" }), groupVersion, resources };
}

function resourceEntry(kind: Kind): { readonly name: string } & Document {
  return {
    name: kind.resource,
    singularName: kind.singular,
    namespaced: kind.namespaced,
    kind: kind.kind,
    verbs: kind.verbs,
    ...(kind.shortNames.length === 0 ? {} : { shortNames: kind.shortNames }),
    ...(kind.categories.length === 0 ? {} : { categories: kind.categories }),
  };
}

/** Equal for all resources and versions that are stored as the same kind. It changes with a CRD's storage version. */
function storageVersionHash(kind: Kind, kinds: KindTable, sha256: Sha256): string {
  // The most preferred version. Events have it in two groups, and are stored in the core group.
  const [stored = kind] = kinds.all
    .filter(({ keyPrefix }) => keyPrefix === kind.keyPrefix)
    .sort((a, b) => compareVersions(a.version, b.version) || a.group.length - b.group.length);
  const groupVersion = kind.custom?.storedAs ?? `${stored.group}/${stored.version}`;
  const firstBytes = sha256(`${groupVersion}/${kind.kind}`).slice(0, 16).match(/../g) ?? [];
  return encodeBase64(Uint8Array.from(firstBytes, (pair) => Number.parseInt(pair, 16)));
}

function subresourceEntry(kind: Kind, subresource: Subresource): { readonly name: string } & Document {
  const foreign = subresource.group !== kind.group || subresource.version !== kind.version;
  return {
    name: `${kind.resource}/${subresource.name}`,
    singularName: "",
    namespaced: kind.namespaced,
    ...(foreign ? { group: subresource.group, version: subresource.version } : {}),
    kind: subresource.kind,
    verbs: subresource.verbs,
  };
}

/** Aggregated discovery: of the core group for `/api`, of all others for `/apis`. */
export function aggregatedDiscoveryDocument(
  kinds: KindTable,
  path: "/api" | "/apis",
  version: "v2" | "v2beta1",
): Document {
  const groups = kinds.groups.filter((info) => (info.group === "") === (path === "/api"));
  return {
    kind: "APIGroupDiscoveryList",
    apiVersion: `apidiscovery.k8s.io/${version}`,
    metadata: {},
    items: groups.map((info) => aggregatedGroup(kinds, info)),
  };
}

function aggregatedGroup(kinds: KindTable, { group, versions }: GroupInfo): Document {
  return {
    metadata: { ...(group === "" ? {} : { name: group }), creationTimestamp: null },
    versions: versions.map((version) => ({
      version,
      resources: kinds.ofGroupVersion(group, version).map(aggregatedResource),
      freshness: "Current",
    })),
  };
}

function aggregatedResource(kind: Kind): Document {
  return {
    resource: kind.resource,
    responseKind: { group: kind.group, version: kind.version, kind: kind.kind },
    scope: kind.namespaced ? "Namespaced" : "Cluster",
    singularResource: kind.singular,
    verbs: kind.verbs,
    ...(kind.shortNames.length === 0 ? {} : { shortNames: kind.shortNames }),
    ...(kind.categories.length === 0 ? {} : { categories: kind.categories }),
    ...(kind.subresources.length === 0 ? {} : { subresources: kind.subresources.map(aggregatedSubresource) }),
  };
}

function aggregatedSubresource(subresource: Subresource): Document {
  return {
    subresource: subresource.name,
    responseKind: { group: subresource.group, version: subresource.version, kind: subresource.kind },
    verbs: subresource.verbs,
  };
}
