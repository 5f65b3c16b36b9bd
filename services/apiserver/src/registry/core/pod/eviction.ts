// Eviction: a delete that must first be allowed by, and is charged to, the pod's disruption budget. The charge, the
// DisruptionTarget condition and the deletion are one transaction, conditional on the pod and the budget that were judged.
import {
  badRequest,
  childAt,
  type FailureStatus,
  forbidden,
  formatTime,
  internalError,
  invalid,
  type JsonObject,
  type KubeObject,
  type LabelSelector,
  numberAt,
  objectAt,
  objectsAt,
  selectorMatches,
  selectorOf,
  stringAt,
  stringsAt,
  successStatus,
  tooManyRequests,
} from "@keelson/api";
import { parseDeleteOptions, withField } from "@keelson/rest";
import type { Outcome } from "../../../outcome.ts";
import { type Answer, answerFailure, answerObject } from "../../../request/answer.ts";
import type { Action, ActionRequest } from "../../../rest/action.ts";
import { type DeleteParts, removeObject } from "../../../rest/delete.ts";
import { targetOf } from "../../../rest/target.ts";
import type { Transaction } from "../../../storage/transaction.ts";

export type EvictionParts = DeleteParts;

/** Evictions that a budget's controller has not seen yet, beyond which no more are allowed. */
const disruptedPodsMax = 2_000;

export const eviction: Action<EvictionParts> = { complete: completeEviction, run: evict };

function completeEviction(_parts: EvictionParts, { context, object, options }: ActionRequest): Outcome<KubeObject> {
  const { name } = context.info;
  if (object.metadata.name !== name)
    return { ok: false, status: badRequest("name in URL does not match name in Eviction object") };
  const deleteOptions = childAt(object, "deleteOptions");
  const unsafe = "ignoreStoreReadErrorWithClusterBreakingPotential";
  if (deleteOptions?.[unsafe] === true) {
    const message = "Invalid value: true: can not be set for pod eviction, try after removing the option";
    const problem = { type: "FieldValueInvalid", field: `deleteOptions.${unsafe}`, message } as const;
    return { ok: false, status: invalid({ group: "policy", kind: "Eviction" }, name, [problem]) };
  }
  const isDryRunAdded =
    options.dryRun && deleteOptions !== undefined && stringsAt(deleteOptions, "dryRun").length === 0;
  return {
    ok: true,
    value: isDryRunAdded ? withField(object, "deleteOptions", { ...deleteOptions, dryRun: ["All"] }) : object,
  };
}

async function evict(parts: EvictionParts, { context, kind: pods, object, options }: ActionRequest): Promise<Answer> {
  const deletion = parseDeleteOptions(context.query, objectAt(object, "deleteOptions"));
  if (!deletion.ok) return answerFailure(deletion.status);
  const removal = { ...deletion.value, dryRun: options.dryRun || deletion.value.dryRun };
  const removed = await removeObject(parts, context, targetOf(context, pods), removal, {
    isAdmitted: true,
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
  const disruptedPods = objectAt(status, "disruptedPods");
  if (allowed < 0)
    return outOfOrder(name, "pdb disruptions allowed is negative", "pdb disruptions allowed is negative");
  if (Object.keys(disruptedPods).length > disruptedPodsMax) {
    const problem = "DisruptedPods map too big - too many evictions not confirmed by PDB controller";
    return outOfOrder(name, problem, "too many pending evictions not confirmed by PDB controller");
  }
  if (allowed === 0) return wouldViolate(name, desired, healthy);
  const now = formatTime(world.clock.wallMs());
  const charged = {
    ...status,
    disruptionsAllowed: allowed - 1,
    disruptedPods: { ...disruptedPods, [pod.metadata.name ?? ""]: now },
  };
  transaction.put(prefix + name, withField(budget, "status", allowed === 1 ? exhausted(charged, now) : charged));
  return undefined;
}

/** A budget's status once it allows no further disruption. */
function exhausted(status: JsonObject, now: string): JsonObject {
  const type = "DisruptionAllowed";
  const others = objectsAt(status, "conditions").filter((one) => stringAt(one, "type") !== type);
  const observedGeneration = numberAt(status, "observedGeneration") ?? 0;
  const condition = { type, status: "False", reason: "InsufficientPods", message: "", lastTransitionTime: now };
  return { ...status, conditions: [...others, { ...condition, observedGeneration }] };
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

function outOfOrder(name: string, problem: string, cause: string): FailureStatus {
  const status = forbidden({ group: "policy", resource: "poddisruptionbudget" }, name, problem);
  const message = `The disruption budget ${name} does not allow evicting pods currently: ${cause}`;
  return { ...status, details: { ...status.details, causes: [{ reason: "DisruptionBudget", message }] } };
}

function notReady(name: string): FailureStatus {
  const status = tooManyRequests("Cannot evict pod as it would violate the pod's disruption budget.", 10);
  const message = `The disruption budget ${name} is still being processed by the server.`;
  return { ...status, details: { ...status.details, causes: [{ reason: "DisruptionBudget", message }] } };
}
