// Eviction: a delete that must first be allowed by, and is charged to, the pod's disruption budget.
import {
  badRequest,
  childAt,
  type FailureStatus,
  formatTime,
  internalError,
  type Kind,
  type KubeObject,
  type LabelSelector,
  numberAt,
  objectAt,
  objectsAt,
  selectorMatches,
  selectorOf,
  stringAt,
  successStatus,
  tooManyRequests,
} from "@keelson/api";
import { type DeleteOptions, parseDeleteOptions, parseWriteOptions, type VerbTarget, withField } from "@keelson/rest";
import { utf8 } from "@keelson/base";
import type { WatchCache } from "../../../cache/watch-cache.ts";
import { updateAttemptsMax } from "../../../limits.ts";
import type { Outcome } from "../../../outcome.ts";
import { type Answer, answerFailure, answerObject } from "../../../request/answer.ts";
import { readObject } from "../../../request/body.ts";
import { causeOf, type RequestContext } from "../../../request/request-context.ts";
import { admitOther, type AdmitOtherParts } from "../../../rest/admit-other.ts";
import { type DeleteParts, removeObject } from "../../../rest/delete.ts";
import { type GetParts, readObjectOf } from "../../../rest/get.ts";
import { keyOfTarget, modifyOptions, targetOf } from "../../../rest/target.ts";
import { fenceOf } from "../../../storage/fence.ts";
import type { Modification, ObjectStore } from "../../../storage/object-store.ts";
import type { ApiserverWorld } from "../../../world.ts";

export type EvictionParts = AdmitOtherParts &
  DeleteParts &
  GetParts & {
    readonly cache: WatchCache;
    readonly objects: ObjectStore;
    readonly world: Pick<ApiserverWorld, "clock">;
  };

type Preconditions = DeleteOptions["preconditions"];

export async function evict(parts: EvictionParts, context: RequestContext, pods: Kind): Promise<Answer> {
  const options = parseWriteOptions(context.query, "CreateOptions", false);
  if (!options.ok) return answerFailure(options.status);
  const expected = { group: "policy", version: "v1", kind: "Eviction", definition: "policy.v1.Eviction" };
  const body = await readObject(context, expected, options.value.fieldValidation);
  if (!body.ok) return answerFailure(body.status);
  if (body.value.metadata.name !== context.info.name)
    return answerFailure(badRequest("name in URL does not match name in Eviction object"));
  const deletion = parseDeleteOptions(context.query, objectAt(body.value, "deleteOptions"));
  if (!deletion.ok) return answerFailure(deletion.status);
  const other = { operation: "CREATE" as const, subresource: "eviction", object: body.value };
  const admitted = await admitOther(parts, context, pods, other, options.value);
  if (!admitted.ok) return answerFailure(admitted.status);
  const pod = await readObjectOf(parts, context, pods);
  if (!pod.ok) return answerFailure(pod.status);
  const dryRun = options.value.dryRun || deletion.value.dryRun;
  if (!canIgnoreBudget(pod.value)) {
    const refused = await takeFromBudget(parts, context, pod.value, dryRun);
    if (refused !== undefined) return answerFailure(refused);
  }
  const target = targetOf(context, pods);
  const marked = dryRun
    ? undefined
    : await addDisruptionCondition(parts, context, target, deletion.value.preconditions);
  if (marked?.ok === false) return answerFailure(marked.status);
  const { preconditions } = deletion.value;
  const removal = { ...deletion.value, dryRun, preconditions: marked?.value ?? preconditions };
  const removed = await removeObject(parts, context, target, removal);
  return removed.ok ? answerObject({ ...successStatus(), code: 201 }, 201) : answerFailure(removed.status);
}

/**
 * Adds the DisruptionTarget condition, for controllers that do not count evictions as failures. Returns the
 * preconditions for the delete.
 */
async function addDisruptionCondition(
  parts: EvictionParts,
  context: RequestContext,
  target: VerbTarget,
  { uid, resourceVersion }: Preconditions,
): Promise<Outcome<Preconditions>> {
  const condition = {
    type: "DisruptionTarget",
    status: "True",
    reason: "EvictionByEvictionAPI",
    message: "Eviction API: evicting",
    lastTransitionTime: formatTime(parts.world.clock.wallMs()),
  };
  let matchesPreconditions = true;
  const marked = await parts.objects.modify(
    keyOfTarget(target),
    modifyOptions(parts.objects, context, target, false),
    ({ object }) => {
      const { metadata } = object;
      matchesPreconditions =
        ["", metadata.uid].includes(uid) && ["", metadata.resourceVersion].includes(resourceVersion);
      // The preconditions do not match this pod; the delete reports the conflict.
      if (!matchesPreconditions) return { kind: "keep" };
      const status = childAt(object, "status");
      const others = objectsAt(status, "conditions").filter((one) => stringAt(one, "type") !== condition.type);
      return { kind: "write", object: withField(object, "status", { ...status, conditions: [...others, condition] }) };
    },
  );
  if (!marked.ok) return marked;
  const now =
    matchesPreconditions && resourceVersion !== "" ? (marked.object.metadata.resourceVersion ?? "") : resourceVersion;
  return { ok: true, value: { uid, resourceVersion: now } };
}

/** A finished, pending or terminating pod does not consume budget. */
function canIgnoreBudget(pod: KubeObject): boolean {
  const phase = stringAt(pod, "status", "phase");
  return (
    phase === "Succeeded" ||
    phase === "Failed" ||
    phase === "Pending" ||
    (pod.metadata.deletionTimestamp ?? null) !== null
  );
}

function isReady(pod: KubeObject): boolean {
  const conditions = objectsAt(pod, "status", "conditions");
  return conditions.some((one) => stringAt(one, "type") === "Ready" && stringAt(one, "status") === "True");
}

async function takeFromBudget(
  parts: EvictionParts,
  context: RequestContext,
  pod: KubeObject,
  dryRun: boolean,
): Promise<FailureStatus | undefined> {
  const budgets = budgetsOf(parts, pod);
  if (budgets.length > 1) {
    const message = "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.";
    return { ...internalError(message), message, details: {} };
  }
  const [budget] = budgets;
  if (budget === undefined) return undefined;
  const name = budget.metadata.name ?? "";
  const key = `/registry/poddisruptionbudgets/${budget.metadata.namespace ?? ""}/${name}`;
  const result = await parts.objects.modify(
    key,
    {
      cause: causeOf(context),
      guard: fenceOf(parts.objects, context),
      dryRun,
      missing: () => internalError("the disruption budget was deleted"),
      exhausted: () => wouldViolate(name, 0, 0),
      attempts: updateAttemptsMax,
    },
    (stored): Modification => {
      const status = childAt(stored.object, "status");
      const allowed = numberAt(status, "disruptionsAllowed") ?? 0;
      const [healthy, desired] = [numberAt(status, "currentHealthy") ?? 0, numberAt(status, "desiredHealthy") ?? 0];
      const always = stringAt(stored.object, "spec", "unhealthyPodEvictionPolicy") === "AlwaysAllow";
      if (!isReady(pod) && (always || (desired > 0 && healthy >= desired))) return { kind: "keep" };
      if ((numberAt(status, "observedGeneration") ?? 0) < (stored.object.metadata.generation ?? 0))
        return { kind: "fail", status: notReady(name) };
      if (allowed < 1)
        return {
          kind: "fail",
          status: wouldViolate(name, numberAt(status, "desiredHealthy") ?? 0, numberAt(status, "currentHealthy") ?? 0),
        };
      const disrupted = {
        ...childAt(status, "disruptedPods"),
        [pod.metadata.name ?? ""]: formatTime(parts.world.clock.wallMs()),
      };
      return {
        kind: "write",
        object: withField(stored.object, "status", {
          ...status,
          disruptionsAllowed: allowed - 1,
          disruptedPods: disrupted,
        }),
      };
    },
  );
  return result.ok ? undefined : result.status;
}

function budgetsOf(parts: EvictionParts, pod: KubeObject): KubeObject[] {
  const namespace = pod.metadata.namespace ?? "";
  const { objects } = parts.cache.collection("poddisruptionbudgets");
  const found: KubeObject[] = [];
  for (const [, cached] of objects.range(
    utf8(`/registry/poddisruptionbudgets/${namespace}/`),
    utf8(`/registry/poddisruptionbudgets/${namespace}0`),
  )) {
    const selector = childAt(cached.object, "spec", "selector") as LabelSelector | undefined;
    if (selector !== undefined && selectorMatches(selectorOf(selector), pod.metadata.labels)) found.push(cached.object);
  }
  return found;
}

function wouldViolate(name: string, desired: number, current: number): FailureStatus {
  const status = tooManyRequests("Cannot evict pod as it would violate the pod's disruption budget.", 0);
  const message = `The disruption budget ${name} needs ${desired} healthy pods and has ${current} currently`;
  return { ...status, details: { causes: [{ reason: "DisruptionBudget", message }] } };
}

function notReady(name: string): FailureStatus {
  const status = tooManyRequests("Cannot evict pod as it would violate the pod's disruption budget.", 10);
  const message = `The disruption budget ${name} is still being processed by the server.`;
  return { ...status, details: { ...status.details, causes: [{ reason: "DisruptionBudget", message }] } };
}
