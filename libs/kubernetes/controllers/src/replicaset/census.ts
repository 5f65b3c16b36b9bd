// Counts the pods of a ReplicaSet from the previous count and the pods that changed since, so that a plan for a hundred
// thousand pods reads only a few of them. The view never mutates a pod, so the same object means the same pod.
import { hasLabels, jsonEqual, type Pod, type ReplicaSet, type Yielding } from "@keelson/api";
import { selectorMatches } from "../shared/labels.ts";
import { availableAtMs, isActive, isReady, isStopping } from "../shared/pods.ts";
import { isRejected } from "../shared/rejected-pods.ts";
import { filterYielding, forEachYielding } from "../shared/yielding.ts";

export type PodCounts = {
  readonly active: number;
  readonly fullyLabeled: number;
  readonly ready: number;
  readonly terminating: number;
};

export type Census = {
  /** The parts of the ReplicaSet that the counts depend on. */
  readonly basis: unknown;
  /** The pods that it controls, in key order. */
  readonly pods: readonly Pod[];
  /** Of the pods that need no further look until they change. Those that are ready are also available. */
  readonly settled: PodCounts;
  /** The others: pods to be released, rejected by their node, or ready but not yet available. */
  readonly unsettled: ReadonlySet<Pod>;
};

const none: PodCounts = { active: 0, fullyLabeled: 0, ready: 0, terminating: 0 };

/** `pods` are those that `owner` controls. The result is the same with or without `previous`. */
export function* takeCensus(
  owner: ReplicaSet,
  {
    pods,
    nowMs,
    previous,
  }: { readonly pods: readonly Pod[]; readonly nowMs: number; readonly previous?: Census | undefined },
): Yielding<Census> {
  const { selector, template, minReadySeconds = 0 } = owner.spec ?? {};
  const basis = [selector, template?.metadata?.labels, minReadySeconds];
  const start = jsonEqual(previous?.basis, basis) ? previous : undefined;
  const { removed, added } = yield* difference(start?.pods ?? [], pods);
  const open = new Set(start?.unsettled);
  const leaving = yield* filterYielding(removed, (pod) => !open.delete(pod));
  const unsettled = new Set<Pod>();
  const joining: Pod[] = [];
  yield* forEachYielding([...open, ...added], (pod) => {
    const isWaiting = isActive(pod) && isReady(pod) && (availableAtMs(pod, minReadySeconds) ?? Infinity) > nowMs;
    if (isWaiting || isRejected(pod) || !selectorMatches(selector, pod.metadata.labels)) unsettled.add(pod);
    else joining.push(pod);
  });
  const remaining = yield* countPods(owner, leaving, { from: start?.settled ?? none, sign: -1 });
  return { basis, pods, settled: yield* countPods(owner, joining, { from: remaining, sign: 1 }), unsettled };
}

/** Adds `pods` to the counts, or subtracts them. */
export function* countPods(
  owner: ReplicaSet,
  pods: readonly Pod[],
  { from, sign }: { readonly from: PodCounts; readonly sign: 1 | -1 },
): Yielding<PodCounts> {
  const templateLabels = owner.spec?.template?.metadata?.labels ?? {};
  const counts = { ...from };
  yield* forEachYielding(pods, (pod) => {
    if (isStopping(pod)) counts.terminating += sign;
    if (!isActive(pod)) return;
    counts.active += sign;
    if (isReady(pod)) counts.ready += sign;
    if (hasLabels(pod.metadata.labels, templateLabels)) counts.fullyLabeled += sign;
  });
  return counts;
}

/** Of two lists in key order. A pod that changed is in both results. */
function* difference(
  before: readonly Pod[],
  after: readonly Pod[],
): Yielding<{ readonly removed: Pod[]; readonly added: Pod[] }> {
  const removed: Pod[] = [];
  const added: Pod[] = [];
  let at = 0;
  yield* forEachYielding(after, (pod) => {
    while (at < before.length && before[at] !== pod && nameOf(before[at]) <= nameOf(pod))
      removed.push(before[at++] as Pod);
    if (before[at] === pod) at++;
    else added.push(pod);
  });
  return { removed: removed.concat(before.slice(at)), added };
}

function nameOf(pod: Pod | undefined): string {
  return pod?.metadata.name ?? "";
}
