// ReplicaSet and ReplicationController: keeps the desired number of pods, never writing more than the difference. Pods
// are claimed by label and owner reference, created with slow start, and deleted least useful first.
import {
  type Action,
  formatTime,
  idlePlan,
  isTerminating,
  keyOf,
  type ObjectKey,
  type ObjectLike,
  type ObjectView,
  type Plan,
  type PlanContext,
  type Pod,
  type ReplicaSet,
  type ReplicaSetCondition,
  type ReplicaSetStatus,
  type ReplicationController,
  resources,
  type ResourceType,
  type Yielding,
} from "@keelson/api";
import { burstReplicas, burstFraction, censusPodsMin } from "../limits.ts";
import { claim, controllerReferenceOf } from "../shared/owners.ts";
import { createPod, deletePod, podFromTemplate, slowStart, type PodMaker } from "../shared/pod-from-template.ts";
import { availableAtMs, isActive } from "../shared/pods.ts";
import { rejectionBackoffEndMs } from "../shared/rejected-pods.ts";
import { earliest, statusUpdate, withStatus } from "../shared/status.ts";
import { filterYielding } from "../shared/yielding.ts";
import { type Census, countPods, type PodCounts, takeCensus } from "./census.ts";
import { podsToDelete } from "./ranking.ts";

/** Reconciles one ReplicaSet. */
export function* planReplicaSet(view: ObjectView, key: ObjectKey, context: PlanContext): Yielding<Plan> {
  const set = view.get(resources.replicasets, key);
  return set === undefined
    ? idlePlan()
    : yield* planReplicas(view, { type: resources.replicasets, owner: set, context });
}

/** Reconciles one ReplicationController. Its selector is a label map that defaults to the template's labels. */
export function* planReplicationController(view: ObjectView, key: ObjectKey, context: PlanContext): Yielding<Plan> {
  const controller = view.get(resources.replicationcontrollers, key);
  if (controller?.spec === undefined) return idlePlan();
  const { selector, ...spec } = controller.spec;
  const matchLabels = selector ?? spec.template?.metadata?.labels ?? {};
  const asSet: ReplicaSet = { ...controller, spec: { ...spec, selector: { matchLabels } } };
  const plan = yield* planReplicas(view, { type: resources.replicationcontrollers, owner: asSet, context });
  if (plan.status?.verb !== "update") return plan;
  return {
    ...plan,
    status: { ...plan.status, object: { ...plan.status.object, spec: controller.spec } as ObjectLike },
  };
}

/** What one plan passes to the next. */
type Memory = {
  /** Pod creation has succeeded, so slow start can be skipped. */
  readonly hasCreated: boolean;
  /** Kept only for large ReplicaSets, because it retains old versions of pods. */
  readonly census: Census | undefined;
};

type Subject = {
  readonly type: ResourceType<ReplicaSet> | ResourceType<ReplicationController>;
  /** A ReplicaSet, or a ReplicationController converted to that shape. */
  readonly owner: ReplicaSet;
  readonly context: PlanContext;
};

function* planReplicas(view: ObjectView, subject: Subject): Yielding<Plan> {
  const { owner, context } = subject;
  const before = context.memory as Memory | undefined;
  const pods = view.by(resources.pods, "owner", owner.metadata.uid ?? "");
  // Read together with `pods`, so that a pod that is adopted or released during a pause is in exactly one of them.
  const orphans = view.by(resources.pods, "orphans", owner.metadata.namespace ?? "");
  const census = yield* takeCensus(owner, { pods, nowMs: context.nowMs, previous: before?.census });
  const found = { census, orphans, hasCreated: before?.hasCreated };
  const { creates = false, ...plan } = yield* planFromCensus(view, subject, found);
  const memory: Memory = { hasCreated: creates, census: pods.length < censusPodsMin ? undefined : census };
  return creates || memory.census !== undefined ? { ...plan, memory } : plan;
}

type Found = { readonly census: Census; readonly orphans: readonly Pod[]; readonly hasCreated: boolean | undefined };

function* planFromCensus(
  view: ObjectView,
  subject: Subject,
  { census, orphans, hasCreated }: Found,
): Yielding<Plan & { readonly creates?: boolean }> {
  const { owner, context } = subject;
  const type = subject.type as ResourceType<ReplicaSet>;
  const claims = claim({
    ownerType: type,
    owner,
    selector: owner.spec?.selector,
    type: resources.pods,
    candidates: [...census.unsettled, ...orphans.filter(isActive)],
  });
  const counts = yield* countPods(owner, claims.mine, { from: census.settled, sign: 1 });
  const { active } = counts;
  const wanted = owner.spec?.replicas ?? 1;
  const counted = nextStatus(owner, { counts, available: census.settled.ready }, context);
  const isReplicaSet = type.kind === resources.replicasets.kind;
  const status = isReplicaSet ? { ...counted, terminatingReplicas: counts.terminating } : counted;
  const wakeAtMs = nextAvailableMs(owner, claims.mine);
  const rest = { ...withStatus(statusUpdate(type, owner, status)), ...earliest(wakeAtMs) };
  if (isTerminating(owner)) return { steps: [], ...rest, why: "is being deleted: creates no pods" };
  if (claims.actions.length > 0)
    return { steps: [claims.actions], ...rest, why: `${claims.actions.length} pods to adopt or release` };
  const missing = wanted - active;
  const againMs = missing > 0 ? rejectionBackoffEndMs(claims.mine) : undefined;
  if (againMs !== undefined && againMs > context.nowMs) {
    const why =
      rest.status === undefined ? "" : `its pods are rejected by their nodes: retrying at ${formatTime(againMs)}`;
    return { steps: [], ...rest, ...earliest(wakeAtMs, againMs), why };
  }
  const burst = Math.max(burstReplicas, Math.floor(active * burstFraction));
  if (missing > 0) {
    const count = Math.min(missing, burst);
    const actions = creations(view, subject, count);
    // Skip slow start if the previous batch succeeded.
    const skipsSlowStart = hasCreated === true && context.failure === undefined;
    return {
      steps: skipsSlowStart ? [actions] : slowStart(actions),
      ...rest,
      creates: true,
      why: `${wanted} replicas wanted, ${active} there: create ${count}`,
    };
  }
  if (missing < 0) {
    const count = Math.min(-missing, burst);
    // Nothing is to be adopted or released here, so all of these are its own.
    const own = yield* filterYielding(census.pods, isActive);
    const related = own.concat(yield* filterYielding(podsOfSiblings(view, owner), isActive));
    const chosen = yield* podsToDelete(own, related, { count, nowMs: context.nowMs });
    const actions = chosen.map((pod) => deletePod(type, owner, pod));
    return { steps: [actions], ...rest, why: `${wanted} replicas wanted, ${active} there: delete ${count}` };
  }
  return {
    steps: [],
    ...rest,
    why: rest.status === undefined ? "" : `${status.readyReplicas ?? 0} of ${wanted} replicas ready`,
  };
}

/** Avoids names that are taken. Among a hundred thousand pods, every batch would otherwise draw some. */
function creations(view: ObjectView, { type, owner, context: { prng } }: Subject, count: number): readonly Action[] {
  const maker: PodMaker = { ownerType: type, owner, template: owner.spec?.template };
  const base = `${owner.metadata.name ?? ""}-`;
  const pods = new Map<string, Pod>();
  while (pods.size < count) {
    const pod = podFromTemplate(maker, { base, prng });
    if (view.get(resources.pods, keyOf(pod)) === undefined) pods.set(pod.metadata.name ?? "", pod);
  }
  return [...pods.values()].map((pod) => createPod(maker, pod));
}

/** The pods of the other ReplicaSets of the same Deployment. */
function podsOfSiblings(view: ObjectView, owner: ReplicaSet): readonly Pod[] {
  const deployment = controllerReferenceOf(owner);
  if (deployment === undefined) return [];
  return view
    .by(resources.replicasets, "owner", deployment.uid)
    .filter(({ metadata }) => metadata.uid !== owner.metadata.uid)
    .flatMap(({ metadata }) => view.by(resources.pods, "owner", metadata.uid ?? ""));
}

/** When the first of these pods becomes available. */
function nextAvailableMs(owner: ReplicaSet, unsettled: readonly Pod[]): number | undefined {
  let firstMs: number | undefined;
  for (const pod of unsettled.filter(isActive)) {
    const atMs = availableAtMs(pod, owner.spec?.minReadySeconds ?? 0);
    if (atMs !== undefined) firstMs = Math.min(firstMs ?? atMs, atMs);
  }
  return firstMs;
}

function nextStatus(
  owner: ReplicaSet,
  { counts, available }: { readonly counts: PodCounts; readonly available: number },
  context: PlanContext,
): ReplicaSetStatus {
  const conditions = nextConditions(owner, context);
  return {
    replicas: counts.active,
    ...positive("fullyLabeledReplicas", counts.fullyLabeled),
    ...positive("readyReplicas", counts.ready),
    ...positive("availableReplicas", available),
    observedGeneration: owner.metadata.generation ?? 0,
    ...(conditions.length === 0 ? {} : { conditions }),
  };
}

function nextConditions(owner: ReplicaSet, { failure, nowMs }: PlanContext): readonly ReplicaSetCondition[] {
  const present = owner.status?.conditions ?? [];
  const others = present.filter((condition) => condition.type !== "ReplicaFailure");
  if (failure === undefined || (failure.action.verb !== "create" && failure.action.verb !== "delete")) return others;
  const reason = failure.action.verb === "create" ? "FailedCreate" : "FailedDelete";
  const before = present.find((condition) => condition.type === "ReplicaFailure");
  if (before?.reason === reason) return present;
  return [
    ...others,
    { type: "ReplicaFailure", status: "True", reason, message: failure.message, lastTransitionTime: formatTime(nowMs) },
  ];
}

function positive<K extends string>(name: K, count: number): { readonly [P in K]?: number } {
  return count === 0 ? {} : ({ [name]: count } as { readonly [P in K]: number });
}
