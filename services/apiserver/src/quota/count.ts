// What a quota's namespace uses now, as the cache has it.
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

/** Who writes the status of quotas, for the history. */
export const quotaCause = { actor: "system:apiserver", why: "updates quota usage" };
