// Object lookups for admission. A cache miss falls back to the store, because the object may just have been created
// through another API server.
import type { KubeObject } from "@keelson/api";
import { emptyBytes } from "@keelson/base";
import type { WatchCache } from "../cache/watch-cache.ts";
import type { ObjectStore } from "./object-store.ts";

export type Lookup = {
  /** One object by its store key. */
  get(key: string): Promise<KubeObject | undefined>;
  /** All cached objects of a resource. */
  all(resource: string): readonly KubeObject[];
  /** The first cached object of a resource. */
  first(resource: string): KubeObject | undefined;
};

export function createLookup(cache: WatchCache, objects: ObjectStore): Lookup {
  return {
    get: async (key) => (objects.cached(key) ?? (await objects.fresh(key)))?.object,
    all: (resource) => {
      const found: KubeObject[] = [];
      cache.collection(resource).objects.forEach((_key, cached) => found.push(cached.kept));
      return found;
    },
    first: (resource) => {
      const [entry] = cache.collection(resource).objects.range(emptyBytes, undefined);
      return entry?.[1].kept;
    },
  };
}
