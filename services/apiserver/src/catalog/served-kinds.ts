// The kinds currently served: the built-in ones and those of every established CRD in the watch cache. Consulted on
// every request, and rebuilt only when a CRD changes.
import {
  builtinKinds,
  conform,
  type CustomResourceDefinition,
  jsonEqual,
  type Kind,
  type KindTable,
  type KubeObject,
  resourceId,
} from "@keelson/api";
import { customKinds, customResourceDefinitionStrategy } from "@keelson/crd";
import type { CachedObject } from "../cache/cached-object.ts";
import type { Collection } from "../cache/collection.ts";
import type { WatchCache } from "../cache/watch-cache.ts";
import { metricsKinds } from "./metrics-kinds.ts";
import { policyKinds } from "./policy-kinds.ts";

/** The cache's name for the CRD resource. */
export const definitionsResource = "apiextensions.k8s.io/customresourcedefinitions";

const definitionKinds = builtinKinds.all
  .filter(({ resource }) => resource === "customresourcedefinitions")
  .map((kind) => ({ ...kind, strategy: customResourceDefinitionStrategy }));

/** The kinds served without any CRD. */
export const ownKinds: KindTable = builtinKinds.with([...metricsKinds, ...policyKinds, ...definitionKinds]);

const ownResources: ReadonlySet<string> = new Set(ownKinds.all.map(resourceId));

/** The kinds of one CRD, reused while the CRD is unchanged. */
type Served = {
  readonly definition: CustomResourceDefinition;
  readonly kinds: readonly Kind[];
};

/** Returns a function that yields the current table. */
export function servedKinds(cache: WatchCache): () => KindTable {
  let table = ownKinds;
  let seen: { readonly collection: Collection; readonly revision: number } | undefined;
  let served = new Map<string, Served>();
  // Schemas are large, so only CRDs that were rewritten are compared.
  let byObject = new Map<CachedObject, Served>();
  return () => {
    const collection = cache.collection(definitionsResource);
    if (seen?.collection === collection && seen.revision === collection.lastRevision) return table;
    seen = { collection, revision: collection.lastRevision };
    const next = new Map<string, Served>();
    const nextByObject = new Map<CachedObject, Served>();
    for (const [, cached] of collection.objects.range(new Uint8Array(0), undefined)) {
      const definition = definitionIn(cached);
      if (definition === undefined) continue;
      const name = definition.metadata.name ?? "";
      const before = served.get(name);
      const isSame =
        before !== undefined && (byObject.get(cached) === before || isUnchanged(before.definition, definition));
      const now = isSame ? before : serve(definition);
      next.set(name, now);
      nextByObject.set(cached, now);
    }
    const isSame = next.size === served.size && [...next].every(([name, one]) => served.get(name) === one);
    served = next;
    byObject = nextByObject;
    if (!isSame) table = ownKinds.with([...next.values()].flatMap(({ kinds }) => kinds));
    return table;
  };
}

type Stored = Pick<CachedObject, "object">;

/**
 * Keyed by the cache's entry, not by its parsed object, which the cache drops when others need the room. The CRDs of a
 * few large operators exceed that room, and would all be parsed again whenever one of them changes.
 */
const definitions = new WeakMap<Stored, CustomResourceDefinition | undefined>();

/** Undefined if the value is not a valid CRD. Anyone with store credentials can write arbitrary values. */
export function definitionIn(stored: Stored): CustomResourceDefinition | undefined {
  if (!definitions.has(stored)) definitions.set(stored, readDefinition(stored.object));
  return definitions.get(stored);
}

function readDefinition(object: KubeObject): CustomResourceDefinition | undefined {
  const conformed = conform(object, "apiextensions.v1.CustomResourceDefinition");
  const definition = conformed.ok ? (conformed.value as CustomResourceDefinition) : undefined;
  return definition === undefined || definition.spec.versions.length === 0 ? undefined : definition;
}

/** A CRD can never take over a built-in resource. */
function serve(definition: CustomResourceDefinition): Served {
  return { definition, kinds: customKinds(definition).filter((kind) => !ownResources.has(resourceId(kind))) };
}

function isUnchanged(a: CustomResourceDefinition, b: CustomResourceDefinition): boolean {
  return a.metadata.uid === b.metadata.uid && jsonEqual(a.spec, b.spec) && jsonEqual(a.status, b.status);
}
