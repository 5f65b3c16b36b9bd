// An API server up to 0.6.0 charges a quota before it stores the object, so a count of the stored objects can miss the
// latest charges. These functions find those charges in the quotas' own changes, and keep them in the usage.
import { addAmounts, type Amounts, amountsOf, subtractAmounts } from "@keelson/admission";
import { compareQuantity, type ResourceQuota } from "@keelson/api";
import { text } from "@keelson/base";
import type { CachedObject } from "../cache/cached-object.ts";
import type { Collection } from "../cache/collection.ts";

/** By the quota's key. A quota that was not charged is absent. */
export type RecentCharges = ReadonlyMap<string, Amounts>;

/** Sums each quota's increases of usage after a monotonic time. Undefined if the cache's history does not reach that time. */
export function chargesAfter(quotas: Collection, sinceMs: number): RecentCharges | undefined {
  const charges = new Map<string, Amounts>();
  for (let position = quotas.end - 1; position >= 0; position--) {
    const change = quotas.changeAt(position);
    if (change === undefined) break;
    if (change.atMs <= sinceMs) return charges;
    const key = text(change.object.key);
    const difference = subtractAmounts(usedAmounts(change.object), usedAmounts(change.previous));
    const increase = new Map([...difference].filter(([, { nanos }]) => nanos > 0n));
    charges.set(key, addAmounts(charges.get(key) ?? new Map(), increase));
  }
  return undefined;
}

/** The counted usage, plus as much of what the quota records beyond it as the recent charges can explain. */
export function usageWithCharges(counted: Amounts, quota: { recorded: Amounts; charged: Amounts }): Amounts {
  const withCharges = addAmounts(counted, quota.charged);
  const usage = new Map(counted);
  for (const [name, amount] of counted) {
    const recorded = quota.recorded.get(name);
    if (recorded === undefined || compareQuantity(recorded, amount) <= 0) continue;
    const explained = withCharges.get(name) ?? amount;
    usage.set(name, compareQuantity(explained, recorded) < 0 ? explained : recorded);
  }
  return usage;
}

function usedAmounts(cached: CachedObject | undefined): Amounts {
  return amountsOf((cached?.object as ResourceQuota | undefined)?.status?.used);
}
