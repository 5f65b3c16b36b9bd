// StatefulSet: manages pods with stable names. It scales up from the lowest ordinal and down from the highest, one at a
// time unless podManagementPolicy is Parallel. Updates go from the highest ordinal down to the partition.
import {
  type Action,
  idlePlan,
  isTerminating,
  type ObjectKey,
  type ObjectView,
  type Plan,
  type PlanContext,
  type Pod,
  type PodTemplateSpec,
  resources,
  scaledValue,
  type StatefulSet,
  type StatefulSetStatus,
} from "@keelson/api";
import { burstReplicas } from "../limits.ts";
import { candidatesOf } from "../shared/indexes.ts";
import { claim, controllerReferenceOf } from "../shared/owners.ts";
import { slowStart } from "../shared/pod-from-template.ts";
import { availableAtMs, isFinished, isReady } from "../shared/pods.ts";
import { claimRevisions, planHistory, revisionHashLabel, templateOf, type History } from "../shared/revisions.ts";
import { replaceableAtMs } from "../shared/rejected-pods.ts";
import { earliest, statusUpdate, withStatus } from "../shared/status.ts";
import { hasDoomedClaim, retentionPatches } from "./claims.ts";
import { claimCreations, creationOf, deletionOf, identityPatch, ordinalOf } from "./pods.ts";

const type = resources.statefulsets;

type Facts = {
  readonly view: ObjectView;
  readonly set: StatefulSet;
  readonly nowMs: number;
  readonly byOrdinal: ReadonlyMap<number, Pod>;
  readonly history: History;
  readonly currentRevision: string;
  readonly first: number;
  readonly replicas: number;
};

/** Reconciles one StatefulSet. */
export function planStatefulSet(view: ObjectView, key: ObjectKey, context: PlanContext): Plan {
  const set = view.get(type, key);
  if (set?.spec === undefined) return idlePlan();
  const candidates = candidatesOf(view, resources.pods, set).filter(
    (pod) => ordinalOf(set, pod) !== undefined || controllerReferenceOf(pod)?.uid === set.metadata.uid,
  );
  const claims = claim({ ownerType: type, owner: set, selector: set.spec.selector, type: resources.pods, candidates });
  const byOrdinal = new Map(claims.mine.map((pod) => [ordinalOf(set, pod) ?? -1, pod]));
  const patches = retentionPatches(view, set, byOrdinal);
  const retention = patches.length === 0 ? [] : [patches];
  if (isTerminating(set)) return { steps: retention, why: "is being deleted: creates no pods" };
  const claimed = [...claims.actions, ...claimRevisions(view, type, set)];
  if (claimed.length > 0) return { steps: [claimed], why: `${claimed.length} pods or revisions to adopt or release` };
  const live = new Set([
    set.status?.currentRevision ?? "",
    set.status?.updateRevision ?? "",
    ...claims.mine.map((pod) => pod.metadata.labels?.[revisionHashLabel] ?? ""),
  ]);
  const history = planHistory(view, {
    ownerType: type,
    owner: set,
    template: set.spec.template,
    labels: set.spec.template.metadata?.labels ?? {},
    hashLabel: "controller.kubernetes.io/hash",
    collisionCount: set.status?.collisionCount,
    live,
    limit: set.spec.revisionHistoryLimit ?? 10,
  });
  if (history.actions.length > 0) return { steps: [history.actions], why: `keeps revision ${history.name}` };
  const facts: Facts = {
    view,
    set,
    nowMs: context.nowMs,
    byOrdinal,
    history,
    currentRevision: (set.status?.currentRevision ?? "") === "" ? history.name : (set.status?.currentRevision ?? ""),
    first: set.spec.ordinals?.start ?? 0,
    replicas: set.spec.replicas ?? 1,
  };
  const next = nextSteps(facts);
  // Claims get their owners before a pod is deleted; the pod stays if that fails.
  const steps = [...retention, ...next.steps];
  const why = patches.length > 0 ? `${patches.length} claims to bring in line with the retention policy` : next.why;
  const status = nextStatus(facts);
  const write = withStatus(statusUpdate(type, set, status));
  const idle = steps.length === 0 && write.status === undefined;
  return { steps, ...write, ...earliest(nextAvailableMs(facts)), why: idle ? "" : why };
}

type Steps = { readonly steps: readonly (readonly Action[])[]; readonly why: string };

function nextSteps(facts: Facts): Steps {
  const { set, byOrdinal, first, replicas } = facts;
  const ordered = (set.spec?.podManagementPolicy ?? "OrderedReady") === "OrderedReady";
  const actions: Action[] = [];
  for (let ordinal = first; ordinal < first + replicas && actions.length < burstReplicas; ordinal++) {
    const pod = byOrdinal.get(ordinal);
    if (pod === undefined && hasDoomedClaim(facts.view, set, ordinal)) {
      if (ordered) return { steps: [], why: `waits for the old claims of ordinal ${ordinal} to be deleted` };
      continue;
    }
    actions.push(...actionsFor(facts, ordinal, pod));
    if (ordered && actions.length > 0) return { steps: inSteps(actions), why: `ordinal ${ordinal} is next` };
    if (ordered && pod !== undefined && !isUp(facts, pod))
      return { steps: [], why: `waits for ${pod.metadata.name ?? ""}` };
  }
  const surplus = [...byOrdinal]
    .filter(([ordinal]) => ordinal < first || ordinal >= first + replicas)
    .sort(([a], [b]) => b - a)
    .map(([, pod]) => pod);
  if (ordered) return surplus.length > 0 ? scaleDown(facts, surplus) : update(facts);
  actions.push(
    ...surplus
      .filter((pod) => !isTerminating(pod))
      .slice(0, burstReplicas)
      .map((pod) => deletionOf(set, pod)),
  );
  return actions.length > 0
    ? { steps: inSteps(actions), why: `${actions.length} pods or claims to change` }
    : update(facts);
}

/** Deletions and repairs come first, then claims, and last the new pods, with slow start. */
function inSteps(actions: readonly Action[]): Steps["steps"] {
  const {
    others = [],
    pods = [],
    persistentvolumeclaims: claims = [],
  } = Object.groupBy(actions, (action) => (action.verb === "create" ? action.type.resource : "others"));
  return [others, claims, ...slowStart(pods)].filter((step) => step.length > 0);
}

function actionsFor(facts: Facts, ordinal: number, pod: Pod | undefined): readonly Action[] {
  const { view, set, nowMs } = facts;
  if (pod === undefined)
    return [...claimCreations(view, set, ordinal), creationOf(set, { ordinal, ...revisionFor(facts, ordinal) })];
  if (isTerminating(pod)) return [];
  if (isFinished(pod)) return (replaceableAtMs(pod) ?? 0) <= nowMs ? [deletionOf(set, pod)] : [];
  // A claim can be deleted while its pod is not scheduled, and the pod would then wait forever.
  const claims = pod.status?.phase === "Pending" ? claimCreations(view, set, ordinal) : [];
  const repair = identityPatch(set, pod, ordinal);
  return repair === undefined ? claims : [...claims, repair];
}

/** A pod below the partition is recreated from the current revision, not the update revision. */
function revisionFor(
  { set, history, currentRevision, first }: Facts,
  ordinal: number,
): { readonly revision: string; readonly template: PodTemplateSpec } {
  const newest = { revision: history.name, template: set.spec?.template ?? {} };
  const rolling = (set.spec?.updateStrategy?.type ?? "RollingUpdate") === "RollingUpdate";
  const partition = rolling ? (set.spec?.updateStrategy?.rollingUpdate?.partition ?? 0) : 0;
  if (ordinal >= first + partition || currentRevision === history.name) return newest;
  const kept = history.revisions.find((revision) => revision.metadata.name === currentRevision);
  const template = kept === undefined ? undefined : templateOf(kept);
  return template === undefined ? newest : { revision: currentRevision, template };
}

function scaleDown(facts: Facts, surplus: readonly Pod[]): Steps {
  const { set } = facts;
  const [highest] = surplus;
  if (highest === undefined || isTerminating(highest))
    return { steps: [], why: `waits for ${highest?.metadata.name ?? ""} to terminate` };
  // One unhealthy pod may be deleted; with several, wait for the lowest to become healthy.
  const unhealthy = surplus.filter((pod) => !isUp(facts, pod));
  if (unhealthy[0] === highest && unhealthy.length > 1)
    return { steps: [], why: `waits for ${unhealthy.at(-1)?.metadata.name ?? ""} to be ready before it removes more` };
  return { steps: [[deletionOf(set, highest)]], why: `${surplus.length} pods too many: the highest goes first` };
}

function update(facts: Facts): Steps {
  const { set, byOrdinal, first, replicas, history } = facts;
  if ((set.spec?.updateStrategy?.type ?? "RollingUpdate") !== "RollingUpdate")
    return { steps: [], why: "updates on delete" };
  const { partition = 0, maxUnavailable = 1 } = set.spec?.updateStrategy?.rollingUpdate ?? {};
  const budget = scaledValue(maxUnavailable, replicas, "down") ?? 1;
  if (budget > 1) return updateSeveral(facts, { lowest: first + partition, budget });
  for (let ordinal = first + replicas - 1; ordinal >= first + partition; ordinal--) {
    const pod = byOrdinal.get(ordinal);
    if (pod === undefined) continue;
    if (isTerminating(pod)) return { steps: [], why: `waits for ${pod.metadata.name ?? ""} to be replaced` };
    if (pod.metadata.labels?.[revisionHashLabel] !== history.name)
      return { steps: [[deletionOf(set, pod)]], why: `${pod.metadata.name ?? ""} has an older template` };
    if (!isUp(facts, pod)) return { steps: [], why: `waits for ${pod.metadata.name ?? ""} before the next update` };
  }
  return { steps: [], why: "all pods are up to date" };
}

/** Deletes outdated pods, highest first, until `budget` pods are unavailable. One that already is costs nothing. */
function updateSeveral(facts: Facts, { lowest, budget }: { readonly lowest: number; readonly budget: number }): Steps {
  const { set, byOrdinal, first, replicas, history } = facts;
  const wanted = [...byOrdinal].filter(([ordinal]) => ordinal >= first && ordinal < first + replicas);
  const outdated = wanted
    .filter(
      ([ordinal, pod]) =>
        ordinal >= lowest && !isTerminating(pod) && pod.metadata.labels?.[revisionHashLabel] !== history.name,
    )
    .sort(([a], [b]) => b - a)
    .map(([, pod]) => pod);
  const spare = budget - (replicas - wanted.filter(([, pod]) => isUp(facts, pod)).length);
  const { up = [], down = [] } = Object.groupBy(outdated, (pod) => (isUp(facts, pod) ? "up" : "down"));
  const deletions = [...down, ...up.slice(0, Math.max(0, spare))].map((pod) => deletionOf(set, pod));
  return {
    steps: inSteps(deletions),
    why: `${outdated.length} pods have an older template: delete ${deletions.length}`,
  };
}

function isUp(facts: Facts, pod: Pod): boolean {
  return !isTerminating(pod) && isAvailable(facts, pod);
}

function isAvailable({ set, nowMs }: Facts, pod: Pod): boolean {
  return pod.status?.phase === "Running" && (availableAtMs(pod, set.spec?.minReadySeconds ?? 0) ?? Infinity) <= nowMs;
}

function nextAvailableMs({ set, nowMs, byOrdinal }: Facts): number | undefined {
  const times = [...byOrdinal.values()]
    .map((pod) => replaceableAtMs(pod) ?? availableAtMs(pod, set.spec?.minReadySeconds ?? 0) ?? 0)
    .filter((atMs) => atMs > nowMs);
  return times.length === 0 ? undefined : Math.min(...times);
}

function nextStatus(facts: Facts): StatefulSetStatus {
  const { set, byOrdinal, history, currentRevision, first, replicas } = facts;
  const pods = [...byOrdinal.values()];
  const of = (revision: string): number =>
    pods.filter((pod) => !isTerminating(pod) && pod.metadata.labels?.[revisionHashLabel] === revision).length;
  const ready = pods.filter((pod) => pod.status?.phase === "Running" && isReady(pod)).length;
  const updated = of(history.name);
  const inRange = [...byOrdinal.keys()].filter((ordinal) => ordinal >= first && ordinal < first + replicas).length;
  // Once every pod is updated and ready, the update revision becomes the current revision.
  const complete = updated === replicas && ready === replicas && inRange === byOrdinal.size;
  const current = complete ? history.name : currentRevision;
  return {
    replicas: pods.length,
    ...positive("readyReplicas", ready),
    availableReplicas: pods.filter((pod) => isAvailable(facts, pod)).length,
    ...positive("currentReplicas", of(current)),
    ...positive("updatedReplicas", updated),
    currentRevision: current,
    updateRevision: history.name,
    observedGeneration: set.metadata.generation ?? 0,
    collisionCount: set.status?.collisionCount ?? 0,
    ...(set.status?.conditions === undefined ? {} : { conditions: set.status.conditions }),
  };
}

function positive<K extends string>(name: K, count: number): { readonly [P in K]?: number } {
  return count === 0 ? {} : ({ [name]: count } as { readonly [P in K]: number });
}
