// ReplicaSet and ReplicationController: keeps the desired number of pods, never writing more than the difference. Pods
// are claimed by label and owner reference, created with slow start, and deleted least useful first.
import {
  idlePlan,
  resources,
  type Action,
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
  type ResourceType,
  formatTime,
  hasLabels,
} from "@keelson/api";
import { burstReplicas, burstFraction } from "../limits.ts";
import { candidatesOf } from "../shared/indexes.ts";
import { claim, controllerReferenceOf } from "../shared/owners.ts";
import { createPod, deletePod, podFromTemplate, slowStart, type PodMaker } from "../shared/pod-from-template.ts";
import { availableAtMs, isActive, isReady, isStopping, isTerminating } from "../shared/pods.ts";
import { rejectionBackoffEndMs } from "../shared/rejected-pods.ts";
import { earliest, statusUpdate, withStatus } from "../shared/status.ts";
import { podsToDelete } from "./ranking.ts";

/** Reconciles one ReplicaSet. */
export function planReplicaSet(view: ObjectView, key: ObjectKey, context: PlanContext): Plan {
  const set = view.get(resources.replicasets, key);
  return set === undefined ? idlePlan() : planReplicas(view, { type: resources.replicasets, owner: set, context });
}

/** Reconciles one ReplicationController. Its selector is a label map that defaults to the template's labels. */
export function planReplicationController(view: ObjectView, key: ObjectKey, context: PlanContext): Plan {
  const controller = view.get(resources.replicationcontrollers, key);
  if (controller?.spec === undefined) return idlePlan();
  const { selector, ...spec } = controller.spec;
  const matchLabels = selector ?? spec.template?.metadata?.labels ?? {};
  const asSet: ReplicaSet = { ...controller, spec: { ...spec, selector: { matchLabels } } };
  const plan = planReplicas(view, { type: resources.replicationcontrollers, owner: asSet, context });
  if (plan.status?.verb !== "update") return plan;
  return {
    ...plan,
    status: { ...plan.status, object: { ...plan.status.object, spec: controller.spec } as ObjectLike },
  };
}

/** Plan memory which records that pod creation has succeeded, so that the next plan can skip slow start. */
const creationSucceeded = "pod creation has succeeded";

type Subject = {
  readonly type: ResourceType<ReplicaSet> | ResourceType<ReplicationController>;
  /** A ReplicaSet, or a ReplicationController converted to that shape. */
  readonly owner: ReplicaSet;
  readonly context: PlanContext;
};

function planReplicas(view: ObjectView, subject: Subject): Plan {
  const { owner, context } = subject;
  const type = subject.type as ResourceType<ReplicaSet>;
  const claims = claim({
    ownerType: type,
    owner,
    selector: owner.spec?.selector,
    type: resources.pods,
    candidates: candidatesOf(view, resources.pods, owner).filter(
      (pod) => isActive(pod) || controllerReferenceOf(pod) !== undefined,
    ),
  });
  const active = claims.mine.filter(isActive);
  const wanted = owner.spec?.replicas ?? 1;
  const { status: counted, wakeAtMs } = nextStatus(owner, active, context);
  const isReplicaSet = type.kind === resources.replicasets.kind;
  const status = isReplicaSet ? { ...counted, terminatingReplicas: claims.mine.filter(isStopping).length } : counted;
  const rest = { ...withStatus(statusUpdate(type, owner, status)), ...earliest(wakeAtMs) };
  if (isTerminating(owner)) return { steps: [], ...rest, why: "is being deleted: creates no pods" };
  if (claims.actions.length > 0)
    return { steps: [claims.actions], ...rest, why: `${claims.actions.length} pods to adopt or release` };
  const missing = wanted - active.length;
  const againMs = missing > 0 ? rejectionBackoffEndMs(claims.mine) : undefined;
  if (againMs !== undefined && againMs > context.nowMs) {
    const why =
      rest.status === undefined ? "" : `its pods are rejected by their nodes: retrying at ${formatTime(againMs)}`;
    return { steps: [], ...rest, ...earliest(wakeAtMs, againMs), why };
  }
  const burst = Math.max(burstReplicas, Math.floor(active.length * burstFraction));
  if (missing > 0) {
    const count = Math.min(missing, burst);
    const actions = creations(subject, count);
    // Skip slow start if the previous batch succeeded.
    const skipsSlowStart = context.memory === creationSucceeded && context.failure === undefined;
    return {
      steps: skipsSlowStart ? [actions] : slowStart(actions),
      ...rest,
      memory: creationSucceeded,
      why: `${wanted} replicas wanted, ${active.length} there: create ${count}`,
    };
  }
  if (missing < 0) {
    const count = Math.min(-missing, burst);
    const related = siblings(view, owner, active);
    const actions = podsToDelete(active, related, { count, nowMs: context.nowMs }).map((pod) =>
      deletePod(type, owner, pod),
    );
    return { steps: [actions], ...rest, why: `${wanted} replicas wanted, ${active.length} there: delete ${count}` };
  }
  return {
    steps: [],
    ...rest,
    why: rest.status === undefined ? "" : `${status.readyReplicas ?? 0} of ${wanted} replicas ready`,
  };
}

function creations({ type, owner, context: { prng } }: Subject, count: number): readonly Action[] {
  const maker: PodMaker = { ownerType: type, owner, template: owner.spec?.template };
  const base = `${owner.metadata.name ?? ""}-`;
  const pods = new Map<string, Pod>();
  while (pods.size < count) {
    const pod = podFromTemplate(maker, { base, prng });
    pods.set(pod.metadata.name ?? "", pod);
  }
  return [...pods.values()].map((pod) => createPod(maker, pod));
}

/** Active pods of all ReplicaSets of the same Deployment. */
function siblings(view: ObjectView, owner: ReplicaSet, own: readonly Pod[]): readonly Pod[] {
  const deployment = controllerReferenceOf(owner);
  if (deployment === undefined) return own;
  return view
    .by(resources.replicasets, "owner", deployment.uid)
    .flatMap((sibling) => view.by(resources.pods, "owner", sibling.metadata.uid ?? "").filter(isActive));
}

function nextStatus(
  owner: ReplicaSet,
  active: readonly Pod[],
  context: PlanContext,
): { status: ReplicaSetStatus; wakeAtMs: number | undefined } {
  const { nowMs } = context;
  const minReadySeconds = owner.spec?.minReadySeconds ?? 0;
  const templateLabels = owner.spec?.template?.metadata?.labels ?? {};
  let available = 0;
  let wakeAtMs: number | undefined;
  for (const pod of active) {
    const atMs = availableAtMs(pod, minReadySeconds);
    if (atMs === undefined) continue;
    if (atMs <= nowMs) available++;
    else wakeAtMs = Math.min(wakeAtMs ?? Infinity, atMs);
  }
  const conditions = nextConditions(owner, context);
  const status: ReplicaSetStatus = {
    replicas: active.length,
    ...positive("fullyLabeledReplicas", active.filter((pod) => hasLabels(pod.metadata.labels, templateLabels)).length),
    ...positive("readyReplicas", active.filter(isReady).length),
    ...positive("availableReplicas", available),
    observedGeneration: owner.metadata.generation ?? 0,
    ...(conditions.length === 0 ? {} : { conditions }),
  };
  return { status, wakeAtMs };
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
