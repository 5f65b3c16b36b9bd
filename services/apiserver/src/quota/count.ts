// Computes a quota's current usage from the cache.
import { type Amounts, quotaTotal } from "@keelson/admission";
import { type KindTable, type ResourceQuota, storagePrefix } from "@keelson/api";
import type { Clock } from "@keelson/ports";
import type { ObjectStore } from "../storage/object-store.ts";

export type QuotaParts = {
  readonly objects: ObjectStore;
  readonly kinds: () => KindTable;
  readonly clock: Clock;
};

export function countFor({ objects, kinds, clock }: QuotaParts, quota: ResourceQuota): Amounts {
  const { namespace = "" } = quota.metadata;
  return quotaTotal(quota, kinds().all, (kind) => objects.cachedBelow(storagePrefix(kind, namespace)), clock.wallMs());
}

/** The cause recorded in the history for quota status updates. */
export const quotaCause = { actor: "system:apiserver", why: "updates quota usage" };
