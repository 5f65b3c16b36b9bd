// Computes a quota's current usage from the cache.
import { type Amounts, quotaTotal } from "@keelson/admission";
import { type Kind, type KindTable, type KubeObject, type ResourceQuota, storagePrefix } from "@keelson/api";
import type { Clock } from "@keelson/ports";
import type { ObjectStore } from "../storage/object-store.ts";

export type QuotaParts = {
  readonly objects: ObjectStore;
  readonly kinds: () => KindTable;
  readonly clock: Clock;
};

export function countFor({ objects, kinds, clock }: QuotaParts, quota: ResourceQuota): Amounts {
  const { namespace = "" } = quota.metadata;
  const objectsOf = (kind: Kind): readonly KubeObject[] => objects.cachedBelow(storagePrefix(kind, namespace));
  return quotaTotal(quota, kinds().all, objectsOf, clock.wallMs(), deviceClassesIn(objects));
}

export function deviceClassesIn(objects: Pick<ObjectStore, "cachedBelow">): readonly KubeObject[] {
  return objects.cachedBelow("/registry/deviceclasses/");
}

/** The cause recorded in the history for quota status updates. */
export const quotaCause = { actor: "system:apiserver", why: "updates quota usage" };
