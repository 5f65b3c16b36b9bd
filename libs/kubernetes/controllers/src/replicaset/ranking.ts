// Ranks pods for scale-down, least useful first, in upstream's order.
import { type ContainerStatus, parseTime, type Pod, type Yielding } from "@keelson/api";
import { isReady, podCondition } from "../shared/pods.ts";
import { forEachYielding } from "../shared/yielding.ts";

const deletionCostAnnotation = "controller.kubernetes.io/pod-deletion-cost";
const phaseRank: Readonly<Record<string, number>> = { Pending: 0, Unknown: 1, Running: 2 };

/** The `count` pods to delete. Pods on nodes with many `related` pods (those of sibling owners) go first. */
export function* podsToDelete(
  active: readonly Pod[],
  related: readonly Pod[],
  request: { readonly count: number; readonly nowMs: number },
): Yielding<readonly Pod[]> {
  if (request.count >= active.length) return active;
  const perNode = new Map<string, number>();
  yield* forEachYielding(related, (pod) => {
    const node = pod.spec?.nodeName ?? "";
    if (node !== "") perNode.set(node, (perNode.get(node) ?? 0) + 1);
  });
  const ageOf = ageClasses(request.nowMs);
  const { count } = request;
  // At most twice as many pods as are wanted are sorted at a time; most lose against the last one kept.
  let kept: Ranked[] = [];
  let last: Ranked | undefined;
  yield* forEachYielding(active, (pod) => {
    const ranked = { pod, rank: rankOf(pod, perNode.get(pod.spec?.nodeName ?? "") ?? 0, ageOf) };
    if (last !== undefined && compare(ranked, last) >= 0) return;
    if (kept.push(ranked) < 2 * count) return;
    kept = kept.sort(compare).slice(0, count);
    last = kept.at(-1);
  });
  return kept
    .sort(compare)
    .slice(0, count)
    .map(({ pod }) => pod);
}

type Ranked = { readonly pod: Pod; readonly rank: Rank };

/** Criteria by priority; the pod with the lower number goes first. */
type Rank = readonly number[];

function rankOf(pod: Pod, onItsNode: number, ageOf: (time: string | undefined) => number): Rank {
  const ready = isReady(pod);
  return [
    bound(pod),
    phaseRank[pod.status?.phase ?? ""] ?? 0,
    Number(ready),
    deletionCost(pod),
    -onItsNode,
    ageOf(ready ? podCondition(pod, "Ready")?.lastTransitionTime : undefined),
    -restarts(pod.status?.containerStatuses),
    -restarts(sidecarStatuses(pod)),
    ageOf(pod.metadata.creationTimestamp),
  ];
}

/** The lower UID breaks a tie. */
function compare(a: Ranked, b: Ranked): number {
  const at = a.rank.findIndex((value, index) => value !== b.rank[index]);
  return at === -1 ? byUid(a.pod, b.pod) : (a.rank[at] as number) - (b.rank[at] as number);
}

function bound(pod: Pod): number {
  return (pod.spec?.nodeName ?? "") === "" ? 0 : 1;
}

function deletionCost(pod: Pod): number {
  const cost = Number(pod.metadata.annotations?.[deletionCostAnnotation] ?? 0);
  return Number.isInteger(cost) ? cost : 0;
}

function restarts(statuses: readonly ContainerStatus[] = []): number {
  return statuses.reduce((most, { restartCount }) => Math.max(most, restartCount), 0);
}

function sidecarStatuses({ spec, status }: Pod): readonly ContainerStatus[] {
  if (spec?.initContainers === undefined) return [];
  const sidecars = spec.initContainers.filter(({ restartPolicy }) => restartPolicy === "Always");
  return (status?.initContainerStatuses ?? []).filter(({ name }) => sidecars.some((one) => one.name === name));
}

/**
 * Ages compare by order of magnitude, so that among equals it is not always the newest that goes. Many pods have the
 * same timestamps, so each is parsed once.
 */
function ageClasses(nowMs: number): (time: string | undefined) => number {
  const known = new Map<string | undefined, number>();
  return (time) => {
    let age = known.get(time);
    if (age === undefined) {
      age = Math.floor(Math.log2(Math.max(1, (nowMs - (parseTime(time) ?? 0)) / 1000)));
      known.set(time, age);
    }
    return age;
  };
}

function byUid(a: Pod, b: Pod): number {
  const [left, right] = [a.metadata.uid ?? "", b.metadata.uid ?? ""];
  return left < right ? -1 : left > right ? 1 : 0;
}
