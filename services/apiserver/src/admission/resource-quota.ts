// ResourceQuota: the usage that a request adds must fit every matching quota in its namespace. The usage is checked
// and charged when the object is stored, in the same transaction.
import { type Amounts, isInScopes, missingAmounts, subtractAmounts, usageOf } from "@keelson/admission";
import { forbidden, type ResourceQuota, zeroQuantity } from "@keelson/api";
import { must } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import type { Charge, QuotaCharger } from "../quota/charger.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import { type AdmissionPlugin, type AdmissionRequest, isCore } from "./admission.ts";

type Parts = {
  readonly charger: QuotaCharger;
  readonly objects: Pick<ObjectStore, "cachedBelow">;
  readonly clock: Clock;
};

export function resourceQuota({ charger, objects, clock }: Parts): AdmissionPlugin {
  return {
    name: "ResourceQuota",
    validate: async (request) => {
      const { kind, name, namespace, object, dryRun } = request;
      if (!isCounted(request)) return undefined;
      const prefix = `/registry/resourcequotas/${namespace}/`;
      // A quota is not charged for an attempt to create it again, since a transaction can write a key only once.
      const appliesTo = (quota: ResourceQuota): boolean =>
        isInScopes(quota, kind, object) && !(isCore(request, "resourcequotas") && quota.metadata.name === name);
      const quotas = (objects.cachedBelow(prefix) as readonly ResourceQuota[]).filter(appliesTo);
      if (quotas.length === 0) return undefined;
      if (isCore(request, "pods") && request.operation === "CREATE") {
        const silent = quotas.map((quota) => missingAmounts(quota, object)).find((problem) => problem !== undefined);
        if (silent !== undefined) return forbidden(kind, name, silent);
      }
      const delta = addedBy(request, clock.wallMs());
      if ([...delta.values()].every(({ nanos }) => nanos === 0n)) return undefined;
      const charge: Charge = { prefix, delta, appliesTo, refusal: (problem) => forbidden(kind, name, problem) };
      if (dryRun) return charger.check(charge);
      must(request.transaction, "a counted request stores an object").sendThrough((send) =>
        charger.commit(charge, send),
      );
      return undefined;
    },
  };
}

/** Every namespaced create is counted. Only updates of Services and claims, and pod resizes, can increase usage. */
function isCounted(request: AdmissionRequest): boolean {
  const { kind, namespace, operation, subresource } = request;
  if (namespace === "" || !kind.namespaced || kind.keyPrefix === "") return false;
  if (operation === "CREATE") return subresource === "";
  if (operation !== "UPDATE") return false;
  const isResize = kind.group === "" && kind.resource === "pods" && subresource === "resize";
  return isResize || isCore(request, "services") || isCore(request, "persistentvolumeclaims");
}

/** An update is charged for increases only. The quota controller accounts for decreases later. */
function addedBy({ kind, object, old }: AdmissionRequest, nowMs: number): Amounts {
  const usage = usageOf(kind, object, nowMs);
  if (old === undefined) return usage;
  const delta = subtractAmounts(usage, usageOf(kind, old, nowMs));
  return new Map([...delta].map(([name, amount]) => [name, amount.nanos > 0n ? amount : zeroQuantity]));
}
