// Finds the part of the watch cache that holds a kind's objects.
import { type Kind, storagePrefix } from "@keelson/api";
import { utf8 } from "@keelson/base";
import { resourceOfKey } from "@keelson/wire";
import type { Collection } from "./collection.ts";
import type { WatchCache } from "./watch-cache.ts";

export function collectionOf(cache: WatchCache, kind: Kind): Collection {
  return cache.collection(collectionNameOf(kind));
}

export function collectionNameOf(kind: Kind): string {
  return resourceOfKey(utf8(`${storagePrefix(kind)}x`));
}
