// DaemonSet: runs one pod on each eligible node. Pods are pinned by node affinity and bound by the scheduler. Pods of
// an older template are replaced within maxUnavailable.
import {
  type Action,
  type DaemonSet,
  type DaemonSetStatus,
  type EventNote,
  idlePlan,
  isTerminating,
  keyOf,
  type Node,
  type NodeSelectorTerm,
  type ObjectKey,
  type ObjectView,
  type Plan,
  type PlanContext,
  type Pod,
  resources,
  scaledValue,
} from "@keelson/api";
import { burstReplicas } from "../limits.ts";
import { eventAbout } from "../shared/events.ts";
import { candidatesOf } from "../shared/indexes.ts";
import { claim, controllerReferenceOf } from "../shared/owners.ts";
import { createPod, deletePod, podFromTemplate, slowStart } from "../shared/pod-from-template.ts";
import { availableAtMs, createdMs, isActive, isFinished, isReady } from "../shared/pods.ts";
import { replaceableAtMs } from "../shared/rejected-pods.ts";
import { claimRevisions, planHistory, revisionHashLabel, type History } from "../shared/revisions.ts";
import { earliest, statusUpdate, withStatus } from "../shared/status.ts";
import { daemonTolerations, fitOf, type Fit } from "./nodes.ts";

const type = resources.daemonsets;
const defaultHistory = 10;

/** One node and its daemon pods. */
type DaemonNode = { readonly node: Node; readonly fit: Fit; readonly pods: readonly Pod[] };

/** The revision that new pods get, and the plan's context. */
type Current = Pick<History, "hash" | "revision"> & { readonly context: PlanContext };

/** Reconciles one DaemonSet. */
export function planDaemonSet(view: ObjectView, key: ObjectKey, context: PlanContext): Plan {
  const set = view.get(type, key);
  if (set?.spec === undefined) return idlePlan();
  const candidates = candidatesOf(view, resources.pods, set).filter(
    (pod) => isActive(pod) || controllerReferenceOf(pod) !== undefined,
  );
  const claims = claim({ ownerType: type, owner: set, selector: set.spec.selector, type: resources.pods, candidates });
  if (isTerminating(set)) return idlePlan("is being deleted: creates no pods");
  const claimed = [...claims.actions, ...claimRevisions(view, type, set)];
  if (claimed.length > 0) return { steps: [claimed], why: `${claimed.length} pods or revisions to adopt or release` };
  const history = planHistory(view, {
    ownerType: type,
    owner: set,
    template: set.spec.template,
    labels: set.spec.template.metadata?.labels ?? {},
    hashLabel: revisionHashLabel,
    collisionCount: set.status?.collisionCount,
    live: new Set(claims.mine.map((pod) => pod.metadata.labels?.[revisionHashLabel] ?? "")),
    limit: set.spec.revisionHistoryLimit ?? defaultHistory,
  });
  const daemonNodes = daemonNodesOf(view, set, claims.mine);
  const { status, wakeAtMs } = nextStatus(set, daemonNodes, { hash: history.hash, nowMs: context.nowMs });
  const write = withStatus(statusUpdate(type, set, status));
  const current = { ...history, context };
  const managed = manage(set, daemonNodes, current);
  const replaced = managed.length === 0 ? replaceOld(set, daemonNodes, current) : [];
  const actions = managed.length > 0 ? managed : replaced;
  const deletions = [...actions.filter(({ verb }) => verb === "delete"), ...deleteStrandedPods(view, set, claims.mine)];
  const creations = actions.filter(({ verb }) => verb === "create");
  const steps = [history.actions, deletions, ...slowStart(creations)].filter((step) => step.length > 0);
  if (steps.length === 0 && write.status === undefined) return { ...idlePlan(), ...earliest(wakeAtMs) };
  const why = `${status.desiredNumberScheduled} nodes should run it, ${status.currentNumberScheduled} do: create ${creations.length}, delete ${deletions.length}`;
  const deleted = new Set(deletions.map((action) => ("key" in action ? action.key : "")));
  const events = claims.mine
    .filter((pod) => isFinished(pod) && deleted.has(keyOf(pod)))
    .map((pod) => finishedEvent(set, pod));
  return { steps, ...write, ...earliest(wakeAtMs), events, why };
}

/** Deletes unscheduled daemon pods whose node no longer exists. */
function deleteStrandedPods(view: ObjectView, set: DaemonSet, pods: readonly Pod[]): readonly Action[] {
  return pods
    .filter((pod) => (pod.spec?.nodeName ?? "") === "" && !isTerminating(pod))
    .filter((pod) => {
      const node = nodeOf(pod);
      // A node that the informer has not seen yet looks the same as a deleted one.
      const isCertain = view.revision(resources.nodes) >= Number(pod.metadata.resourceVersion ?? 0);
      return node !== undefined && isCertain && view.get(resources.nodes, node) === undefined;
    })
    .map((pod) => deletePod(type, set, pod));
}

function daemonNodesOf(view: ObjectView, set: DaemonSet, pods: readonly Pod[]): readonly DaemonNode[] {
  const byNode = new Map<string, Pod[]>();
  for (const pod of pods) {
    const node = nodeOf(pod);
    if (node !== undefined) byNode.set(node, [...(byNode.get(node) ?? []), pod]);
  }
  return view
    .list(resources.nodes)
    .map((node) => ({ node, fit: fitOf(set, node), pods: byNode.get(node.metadata.name ?? "") ?? [] }));
}

/** The node that a daemon pod is bound or pinned to. */
function nodeOf(pod: Pod): string | undefined {
  if ((pod.spec?.nodeName ?? "") !== "") return pod.spec?.nodeName;
  const terms =
    pod.spec?.affinity?.nodeAffinity?.requiredDuringSchedulingIgnoredDuringExecution?.nodeSelectorTerms ?? [];
  return terms.flatMap((term) => term.matchFields ?? []).find(({ key }) => key === "metadata.name")?.values?.[0];
}

/** Creates missing daemon pods, and deletes misscheduled, failed and duplicate ones. */
function manage(set: DaemonSet, daemonNodes: readonly DaemonNode[], current: Current): readonly Action[] {
  const { hash, context } = current;
  const actions: Action[] = [];
  const surge = surgeOf(set, daemonNodes);
  for (const { node, fit, pods } of daemonNodes) {
    const failed = pods.filter((pod) => isFinished(pod) && !isTerminating(pod));
    for (const pod of failed) if ((replaceableAtMs(pod) ?? 0) <= context.nowMs) actions.push(deletePod(type, set, pod));
    const alive = pods.filter((pod) => !failed.includes(pod));
    if (!fit.stay)
      for (const pod of alive.filter((one) => !isTerminating(one))) actions.push(deletePod(type, set, pod));
    else {
      const notFailed = alive
        .filter((pod) => !isTerminating(pod))
        .sort((a, b) => Number(isBound(b)) - Number(isBound(a)) || createdMs(a) - createdMs(b));
      const next = notFailed.find((pod) => pod.metadata.labels?.[revisionHashLabel] === hash);
      // With maxSurge the old pod stays while it is ready, until its replacement is available.
      const kept =
        surge === 0 || next === undefined
          ? notFailed.slice(0, 1)
          : [next, ...(isUp(set, next, context.nowMs) ? [] : readyOthers(notFailed, next).slice(0, 1))];
      for (const pod of notFailed) if (!kept.includes(pod)) actions.push(deletePod(type, set, pod));
      if (fit.start && pods.length === 0) actions.push(daemonOn(set, node, current));
    }
  }
  return actions.slice(0, burstReplicas);
}

/** Number of nodes that may run a second daemon pod during an update. */
function surgeOf(set: DaemonSet, daemonNodes: readonly DaemonNode[]): number {
  const { type: strategy = "RollingUpdate", rollingUpdate } = set.spec?.updateStrategy ?? {};
  const nodes = daemonNodes.filter(({ fit }) => fit.start).length;
  return strategy === "RollingUpdate" ? (scaledValue(rollingUpdate?.maxSurge ?? 0, nodes, "up") ?? 0) : 0;
}

function isUp(set: DaemonSet, pod: Pod, nowMs: number): boolean {
  return !isTerminating(pod) && (availableAtMs(pod, set.spec?.minReadySeconds ?? 0) ?? Infinity) <= nowMs;
}

function readyOthers(pods: readonly Pod[], except: Pod): readonly Pod[] {
  return pods.filter((pod) => pod !== except && isReady(pod));
}

function isBound({ spec }: Pod): boolean {
  return (spec?.nodeName ?? "") !== "";
}

function finishedEvent(set: DaemonSet, pod: Pod): EventNote {
  const place = `daemon pod ${keyOf(pod)} on node ${nodeOf(pod) ?? ""}`;
  return pod.status?.phase === "Failed"
    ? eventAbout(type, set, {
        type: "Warning",
        reason: "FailedDaemonPod",
        message: `Found failed ${place}, will try to kill it`,
      })
    : eventAbout(type, set, {
        reason: "SucceededDaemonPod",
        message: `Found succeeded ${place}, will try to delete it`,
      });
}

function daemonOn(set: DaemonSet, node: Node, current: Current): Action {
  const { hash, revision, context } = current;
  const template = set.spec?.template ?? {};
  const maker = { ownerType: type, owner: set, template };
  const pod = podFromTemplate(maker, { base: `${set.metadata.name ?? ""}-`, prng: context.prng });
  const { affinity, ...spec } = template.spec ?? { containers: [] };
  const byName: NodeSelectorTerm = {
    matchFields: [{ key: "metadata.name", operator: "In", values: [node.metadata.name ?? ""] }],
  };
  const required = { requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [byName] } };
  return createPod(maker, {
    ...pod,
    metadata: {
      ...pod.metadata,
      labels: { ...pod.metadata.labels, [revisionHashLabel]: hash, "pod-template-generation": String(revision) },
    },
    spec: {
      ...spec,
      affinity: { ...affinity, nodeAffinity: { ...affinity?.nodeAffinity, ...required } },
      tolerations: daemonTolerations(template.spec),
    },
  });
}

/** Deletes outdated pods within maxUnavailable or, with maxSurge, creates their replacements first. */
function replaceOld(set: DaemonSet, daemonNodes: readonly DaemonNode[], current: Current): readonly Action[] {
  const { hash } = current;
  const { nowMs } = current.context;
  const strategy = set.spec?.updateStrategy;
  if ((strategy?.type ?? "RollingUpdate") !== "RollingUpdate") return [];
  const wanted = daemonNodes.filter(({ fit }) => fit.start);
  const surge = surgeOf(set, daemonNodes);
  if (surge > 0) {
    const isNew = (pod: Pod): boolean => pod.metadata.labels?.[revisionHashLabel] === hash;
    const outdated = wanted.filter(({ pods }) => pods.length > 0 && !pods.some(isNew));
    const down = outdated.filter(({ pods }) => !pods.some((pod) => isUp(set, pod, nowMs)));
    const surging = wanted.filter(({ pods }) => pods.some(isNew) && !pods.every(isNew)).length;
    const rest = outdated.filter((place) => !down.includes(place)).slice(0, Math.max(0, surge - surging));
    return [...down, ...rest].map(({ node }) => daemonOn(set, node, current));
  }
  const budget = Math.max(1, scaledValue(strategy?.rollingUpdate?.maxUnavailable ?? 1, wanted.length, "up") ?? 1);
  const up = (pod: Pod): boolean => isUp(set, pod, nowMs);
  let left = budget - wanted.filter(({ pods }) => !pods.some(up)).length;
  // This includes a pod that only stays on its node because it ran before a NoSchedule taint. It is not replaced.
  const old = daemonNodes.flatMap(({ pods }) =>
    pods.filter((pod) => !isTerminating(pod) && pod.metadata.labels?.[revisionHashLabel] !== hash),
  );
  const actions: Action[] = [];
  for (const pod of old.filter((one) => !up(one))) actions.push(deletePod(type, set, pod));
  for (const pod of old.filter(up)) if (left-- > 0) actions.push(deletePod(type, set, pod));
  return actions;
}

function nextStatus(
  set: DaemonSet,
  daemonNodes: readonly DaemonNode[],
  { hash, nowMs }: { readonly hash: string; readonly nowMs: number },
): { status: DaemonSetStatus; wakeAtMs: number | undefined } {
  const minReadySeconds = set.spec?.minReadySeconds ?? 0;
  const counts = { desired: 0, current: 0, misscheduled: 0, ready: 0, available: 0, updated: 0 };
  let wakeAtMs: number | undefined;
  for (const { fit, pods } of daemonNodes) {
    for (const pod of pods) {
      const atMs = replaceableAtMs(pod) ?? availableAtMs(pod, minReadySeconds) ?? 0;
      if (atMs > nowMs) wakeAtMs = Math.min(wakeAtMs ?? Infinity, atMs);
    }
    if (!fit.start) {
      if (pods.length > 0) counts.misscheduled++;
      continue;
    }
    counts.desired++;
    const [pod] = [...pods].sort(
      (a, b) => Number(isTerminating(a)) - Number(isTerminating(b)) || createdMs(a) - createdMs(b),
    );
    if (pod === undefined) continue;
    counts.current++;
    if (pod.metadata.labels?.[revisionHashLabel] === hash) counts.updated++;
    if (!isReady(pod)) continue;
    counts.ready++;
    const atMs = availableAtMs(pod, minReadySeconds) ?? Infinity;
    if (atMs <= nowMs) counts.available++;
  }
  const unavailable = counts.desired - counts.available;
  const status: DaemonSetStatus = {
    currentNumberScheduled: counts.current,
    desiredNumberScheduled: counts.desired,
    numberMisscheduled: counts.misscheduled,
    numberReady: counts.ready,
    ...(counts.available === 0 ? {} : { numberAvailable: counts.available }),
    ...(unavailable <= 0 ? {} : { numberUnavailable: unavailable }),
    ...(counts.updated === 0 ? {} : { updatedNumberScheduled: counts.updated }),
    observedGeneration: set.metadata.generation ?? 0,
    ...(set.status?.collisionCount === undefined ? {} : { collisionCount: set.status.collisionCount }),
    ...(set.status?.conditions === undefined ? {} : { conditions: set.status.conditions }),
  };
  return { status, wakeAtMs };
}
