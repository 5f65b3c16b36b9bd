// The Nodes in the watch cache.
import type { KubeObject } from "@keelson/api";
import { prefixRange } from "@keelson/etcd-client";
import type { WatchCache } from "./watch-cache.ts";

export function cachedNodes(cache: WatchCache): readonly KubeObject[] {
  const { from, end } = prefixRange("/registry/minions/");
  return [...cache.collection("minions").objects.range(from, end)].map(([, { object }]) => object);
}
