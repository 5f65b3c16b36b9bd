// Eviction: a delete that must first be allowed by, and is charged to, the pod's disruption budget. The charge, the
// DisruptionTarget condition and the deletion are one transaction, conditional on the pod and the budget that were judged.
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
import { parseDeleteOptions, parseWriteOptions, withField } from "@keelson/rest";
import { type Answer, answerFailure, answerObject } from "../../../request/answer.ts";
import { readObject } from "../../../request/body.ts";
import type { RequestContext } from "../../../request/request-context.ts";
import { admitOther, type AdmitOtherParts } from "../../../rest/admit-other.ts";
import { type DeleteParts, removeObject } from "../../../rest/delete.ts";
import { targetOf } from "../../../rest/target.ts";
import type { Transaction } from "../../../storage/transaction.ts";

export type EvictionParts = AdmitOtherParts & DeleteParts;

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
  const removal = { ...deletion.value, dryRun: options.value.dryRun || deletion.value.dryRun };
  const removed = await removeObject(parts, context, targetOf(context, pods), removal, {
    check: async ({ object: pod }, transaction) => {
      const refused = canIgnoreBudget(pod) ? undefined : await takeFromBudget(parts, pod, transaction);
      if (refused !== undefined) return { ok: false, status: refused };
      return { ok: true, value: withDisruptionCondition(pod, parts.world.clock.wallMs()) };
    },
    // kubectl drain retries a 429, and gives up on a 409.
    exhausted: () => tooManyRequests("Cannot evict pod while it or its disruption budget keeps being modified.", 1),
  });
  return removed.ok ? answerObject({ ...successStatus(), code: 201 }, 201) : answerFailure(removed.status);
}

/** Adds the DisruptionTarget condition, for controllers that do not count evictions as failures. */
function withDisruptionCondition(pod: KubeObject, nowMs: number): KubeObject {
  const condition = {
    type: "DisruptionTarget",
    status: "True",
    reason: "EvictionByEvictionAPI",
    message: "Eviction API: evicting",
    lastTransitionTime: formatTime(nowMs),
  };
  const status = childAt(pod, "status");
  const conditions = objectsAt(status, "conditions");
  const before = conditions.find((one) => stringAt(one, "type") === condition.type);
  if (stringAt(before, "status") === "True" && stringAt(before, "reason") === condition.reason) return pod;
  return withField(pod, "status", {
    ...status,
    conditions: [...conditions.filter((one) => one !== before), condition],
  });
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

/** Adds the charge to the transaction, or returns why the budget forbids the eviction. */
async function takeFromBudget(
  { objects, world }: EvictionParts,
  pod: KubeObject,
  transaction: Transaction,
): Promise<FailureStatus | undefined> {
  const prefix = `/registry/poddisruptionbudgets/${pod.metadata.namespace ?? ""}/`;
  const { found, revision } = await objects.freshBelow(prefix);
  transaction.requireNoneCreated(prefix, revision);
  const budgets = [...found.values()].filter(({ object }) => selects(object, pod));
  if (budgets.length > 1) {
    const message = "This pod has more than one PodDisruptionBudget, which the eviction subresource does not support.";
    return { ...internalError(message), message, details: {} };
  }
  const [stored] = budgets;
  if (stored === undefined) return undefined;
  const budget = stored.object;
  const { name = "", generation = 0 } = budget.metadata;
  transaction.require(prefix + name, stored.revision);
  const status = childAt(budget, "status");
  const allowed = numberAt(status, "disruptionsAllowed") ?? 0;
  const healthy = numberAt(status, "currentHealthy") ?? 0;
  const desired = numberAt(status, "desiredHealthy") ?? 0;
  const always = stringAt(budget, "spec", "unhealthyPodEvictionPolicy") === "AlwaysAllow";
  if (!isReady(pod) && (always || (desired > 0 && healthy >= desired))) return undefined;
  if ((numberAt(status, "observedGeneration") ?? 0) < generation) return notReady(name);
  if (allowed < 1) return wouldViolate(name, desired, healthy);
  const disruptedPods = {
    ...childAt(status, "disruptedPods"),
    [pod.metadata.name ?? ""]: formatTime(world.clock.wallMs()),
  };
  transaction.put(
    prefix + name,
    withField(budget, "status", { ...status, disruptionsAllowed: allowed - 1, disruptedPods }),
  );
  return undefined;
}

function selects(budget: KubeObject, pod: KubeObject): boolean {
  const selector = childAt(budget, "spec", "selector") as LabelSelector | undefined;
  return selector !== undefined && selectorMatches(selectorOf(selector), pod.metadata.labels);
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
