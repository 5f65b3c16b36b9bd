// The aggregation layer's interface to the rest of the API server.
import type { TlsMaterial } from "@keelson/ports";
import type { WatchCache } from "../cache/watch-cache.ts";
import { WebhookResolver } from "../egress/webhook-resolver.ts";
import type { Lookup } from "../storage/lookup.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import type { ApiserverWorld } from "../world.ts";
import { RemoteApis } from "./remote-apis.ts";
import { RemoteKinds } from "./remote-kinds.ts";
import { RemoteServers } from "./remote-servers.ts";

export type Aggregation = {
  readonly apis: RemoteApis;
  readonly servers: RemoteServers;
  readonly kinds: RemoteKinds;
};

export type AggregationParts = {
  readonly world: ApiserverWorld;
  readonly cache: WatchCache;
  readonly objects: ObjectStore;
  readonly lookup: Lookup;
  readonly identity: Partial<TlsMaterial> | undefined;
};

export function createAggregation({ world, cache, objects, lookup, identity }: AggregationParts): Aggregation {
  const places = new WebhookResolver(lookup, objects, world);
  return {
    apis: new RemoteApis(cache),
    servers: new RemoteServers({ http: world.httpClient, places, identity }),
    kinds: new RemoteKinds(),
  };
}
