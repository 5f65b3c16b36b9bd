// ResourceQuota: the usage that a request adds must fit every matching quota in its namespace. The usage is checked
// and charged when the object is stored, in the same transaction.
import {
  type Amounts,
  isInScopes,
  isResourceClaim,
  missingAmounts,
  podsOfExtendedClaims,
  subtractAmounts,
  usageBeyondPod,
  usageOf,
} from "@keelson/admission";
import {
  childAt,
  controllerOf,
  forbidden,
  isExtendedResourceClaim,
  type KubeObject,
  numberAt,
  type ResourceQuota,
} from "@keelson/api";
import { must } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import { resourceAttributes, withField } from "@keelson/rest";
import type { Authorizer } from "../auth/authorizer.ts";
import type { Charge, QuotaCharger } from "../quota/charger.ts";
import { deviceClassesIn } from "../quota/count.ts";
import type { ObjectStore } from "../storage/object-store.ts";
import { type AdmissionPlugin, type AdmissionRequest, isCore } from "./admission.ts";

type Parts = {
  readonly authorizer: Authorizer;
  readonly charger: QuotaCharger;
  readonly objects: Pick<ObjectStore, "cachedBelow">;
  readonly clock: Clock;
};

export function resourceQuota({ authorizer, charger, objects, clock }: Parts): AdmissionPlugin {
  return {
    name: "ResourceQuota",
    validate: async (request) => {
      const { kind, name, namespace, object, dryRun } = request;
      if (!isCounted(request)) return undefined;
      const prefix = `/registry/resourcequotas/${namespace}/`;
      const isOfQuota = isCore(request, "resourcequotas");
      // A quota is not charged for an attempt to create it again, since a transaction can write a key only once.
      const appliesTo = (quota: ResourceQuota): boolean =>
        isInScopes(quota, kind, object) && !(isOfQuota && quota.metadata.name === name);
      const quotas = (objects.cachedBelow(prefix) as readonly ResourceQuota[]).filter(appliesTo);
      if (quotas.length === 0) return undefined;
      if (kind.group === "" && kind.resource === "pods") {
        const silent = quotas.map((quota) => missingAmounts(quota, object)).find((problem) => problem !== undefined);
        if (silent !== undefined) return forbidden(kind, name, silent);
      }
      const pods = isResourceClaim(kind) ? await podsChargedFor(request, { authorizer, objects }) : {};
      const usageIn = (one: KubeObject, pod: KubeObject | undefined): Amounts =>
        usageBeyondPod(usageOf(kind, one, clock.wallMs(), deviceClassesIn(objects)), pod, clock.wallMs());
      const usage = usageIn(request.subresource === "resize" ? withoutConditions(object) : object, pods.after);
      const { old } = request;
      const increase = old === undefined ? usage : increaseOver(usageIn(old, pods.before), usage);
      const deltaFor = (quota: ResourceQuota): Amounts => {
        if (!appliesTo(quota)) return new Map();
        // An update that moves the object into a quota's scope is charged there in full.
        return old !== undefined && isInScopes(quota, kind, old) ? increase : usage;
      };
      if (quotas.every((quota) => deltaFor(quota).size === 0)) return undefined;
      const mayExceed = request.subresource === "status" && kind.resource === "persistentvolumeclaims";
      const charge: Charge = {
        prefix,
        deltaFor,
        isOfQuota,
        mayExceed,
        refusal: (problem) => forbidden(kind, name, problem),
      };
      if (dryRun) return charger.check(charge);
      must(request.transaction, "a counted request stores an object").sendThrough((send) =>
        charger.commit(charge, send),
      );
      return undefined;
    },
  };
}

/**
 * The pod whose extended resources a claim stands for, before and after the request. Anyone can write the annotation and
 * the owner reference, so only a user who may bind claims gets the discount, and an update that ends it is charged.
 */
async function podsChargedFor(
  { kind, namespace, object, old, user }: AdmissionRequest,
  { authorizer, objects }: Pick<Parts, "authorizer" | "objects">,
): Promise<{ readonly before?: KubeObject | undefined; readonly after?: KubeObject | undefined }> {
  const listPods = (): readonly KubeObject[] => objects.cachedBelow(`/registry/pods/${namespace}/`);
  const before = old && podsOfExtendedClaims([old], listPods).get(old);
  if (!isExtendedResourceClaim(object)) return { before };
  const onBinding = { user, group: kind.group, version: kind.version, resource: kind.resource, subresource: "binding" };
  const decisions = await Promise.all(
    ["update", "patch"].map((verb) => authorizer.ask(resourceAttributes({ ...onBinding, verb }))),
  );
  if (!decisions.some(({ allowed }) => allowed)) return { before };
  const claims = [...objects.cachedBelow(`/registry/resourceclaims/${namespace}/`), object];
  return { before, after: podsOfExtendedClaims(claims, listPods).get(object) };
}

/** The UID of the controller of a claim for extended resources; undefined for any other claim. */
function extendedOwnerOf(claim: KubeObject): string | undefined {
  return isExtendedResourceClaim(claim) ? controllerOf(claim)?.uid : undefined;
}

/** Every namespaced create is counted, and the updates that can increase usage or change a scope. */
function isCounted({ kind, namespace, operation, subresource, object, old }: AdmissionRequest): boolean {
  if (namespace === "" || !kind.namespaced || kind.keyPrefix === "") return false;
  if (operation === "CREATE") return subresource === "";
  if (operation !== "UPDATE" || old === undefined) return false;
  if (isResourceClaim(kind)) return extendedOwnerOf(object) !== extendedOwnerOf(old);
  if (kind.group !== "") return false;
  const hasDeadline = (pod: KubeObject | undefined): boolean =>
    numberAt(pod, "spec", "activeDeadlineSeconds") !== undefined;
  switch (kind.resource) {
    case "pods":
      return subresource === "resize" || (subresource === "" && hasDeadline(object) !== hasDeadline(old));
    case "persistentvolumeclaims":
      return subresource === "" || subresource === "status";
    default:
      return kind.resource === "services" && subresource === "";
  }
}

/** A pod whose earlier resize was infeasible is counted by its status alone. The next resize may well be feasible. */
function withoutConditions(pod: KubeObject): KubeObject {
  return withField(pod, "status", { ...childAt(pod, "status"), conditions: [] });
}

/** An update is charged for increases only. The quota controller accounts for decreases later. */
function increaseOver(before: Amounts, after: Amounts): Amounts {
  return new Map([...subtractAmounts(after, before)].filter(([, amount]) => amount.nanos > 0n));
}
