// Counts the pods of a ReplicaSet from the previous count and the pods that changed since, so that a plan for a hundred
// thousand pods reads only a few of them. The view never mutates a pod, so the same object means the same pod.
import { hasLabels, jsonEqual, type Pod, type ReplicaSet } from "@keelson/api";
import { censusChangesMax } from "../limits.ts";
import { selectorMatches } from "../shared/labels.ts";
import { availableAtMs, isActive, isReady, isStopping } from "../shared/pods.ts";
import { isRejected } from "../shared/rejected-pods.ts";

export type PodCounts = {
  readonly active: number;
  readonly fullyLabeled: number;
  readonly ready: number;
  readonly terminating: number;
};

export type Census = {
  /** The parts of the ReplicaSet that the counts depend on. */
  readonly basis: unknown;
  /** The pods that were counted, in key order. */
  readonly pods: readonly Pod[];
  /** False when too many pods had changed: `pods` then ends with those of the previous census. */
  readonly isComplete: boolean;
  /** Of the pods that need no further look until they change. Those that are ready are also available. */
  readonly settled: PodCounts;
  /** The others: pods to be released, rejected by their node, or ready but not yet available. */
  readonly unsettled: ReadonlySet<Pod>;
};

const none: PodCounts = { active: 0, fullyLabeled: 0, ready: 0, terminating: 0 };

/** `pods` are those that `owner` controls. A complete result is the same with or without `previous`. */
export function takeCensus(
  owner: ReplicaSet,
  {
    pods,
    nowMs,
    previous,
  }: { readonly pods: readonly Pod[]; readonly nowMs: number; readonly previous?: Census | undefined },
): Census {
  const { selector, template, minReadySeconds = 0 } = owner.spec ?? {};
  const basis = [selector, template?.metadata?.labels, minReadySeconds];
  const start = jsonEqual(previous?.basis, basis) ? previous : undefined;
  const { removed, added, reached } = difference(start?.pods ?? [], pods);
  const open = new Set(start?.unsettled);
  const leaving = removed.filter((pod) => !open.delete(pod));
  const unsettled = new Set<Pod>();
  const joining: Pod[] = [];
  for (const pod of [...open, ...added]) {
    const isWaiting = isActive(pod) && isReady(pod) && (availableAtMs(pod, minReadySeconds) ?? Infinity) > nowMs;
    if (isWaiting || isRejected(pod) || !selectorMatches(selector, pod.metadata.labels)) unsettled.add(pod);
    else joining.push(pod);
  }
  const remaining = countPods(owner, leaving, { from: start?.settled ?? none, sign: -1 });
  const settled = countPods(owner, joining, { from: remaining, sign: 1 });
  return { basis, pods: reached, isComplete: reached === pods, settled, unsettled };
}

/** Adds `pods` to the counts, or subtracts them. */
export function countPods(
  owner: ReplicaSet,
  pods: readonly Pod[],
  { from, sign }: { readonly from: PodCounts; readonly sign: 1 | -1 },
): PodCounts {
  const templateLabels = owner.spec?.template?.metadata?.labels ?? {};
  const counts = { ...from };
  for (const pod of pods) {
    if (isStopping(pod)) counts.terminating += sign;
    if (!isActive(pod)) continue;
    counts.active += sign;
    if (isReady(pod)) counts.ready += sign;
    if (hasLabels(pod.metadata.labels, templateLabels)) counts.fullyLabeled += sign;
  }
  return counts;
}

type Difference = {
  readonly removed: readonly Pod[];
  readonly added: readonly Pod[];
  /** The earlier list with these changes applied. */
  readonly reached: readonly Pod[];
};

/** Of two lists in key order, up to the limit. A pod that changed is both removed and added. */
function difference(before: readonly Pod[], after: readonly Pod[]): Difference {
  const removed: Pod[] = [];
  const added: Pod[] = [];
  let [at, next] = [0, 0];
  while (at < before.length || next < after.length) {
    const old = before[at];
    const pod = after[next];
    if (old === pod) {
      at++;
      next++;
    } else if (removed.length + added.length >= censusChangesMax)
      return { removed, added, reached: after.slice(0, next).concat(before.slice(at)) };
    else if (pod === undefined || (old !== undefined && nameOf(old) <= nameOf(pod))) removed.push(before[at++] as Pod);
    else added.push(after[next++] as Pod);
  }
  return { removed, added, reached: after };
}

function nameOf(pod: Pod): string {
  return pod.metadata.name ?? "";
}
