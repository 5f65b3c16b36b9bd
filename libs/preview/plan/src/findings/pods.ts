// What a change does to pods: which are created, restarted and deleted, and which never start.
import { conditionOf, jsonEqual, type Pod, textAt } from "@keelson/api";
import { isActive, isReady } from "@keelson/controllers";
import type { PendingPods, PodChange } from "../report.ts";
import type { Rest, Simulation } from "../simulation/simulate.ts";
import type { Workload } from "./workloads.ts";

/** Undefined if the pods stay as they are. */
export function podChange({ object, ...pods }: Pick<Workload, "object" | "before" | "after">): PodChange | undefined {
  if (pods.before.length === pods.after.length && pods.before.every((pod, at) => pod === pods.after[at]))
    return undefined;
  const before = new Map(pods.before.filter(isActive).map((pod) => [pod.metadata.uid, pod]));
  const after = pods.after.filter(isActive);
  const kept = after.filter((pod) => hasSameImages(before.get(pod.metadata.uid), pod)).length;
  const restarted = Math.min(before.size, after.length) - kept;
  const [created, deleted] = [after.length - kept - restarted, before.size - kept - restarted];
  const [readyBefore, readyAfter] = [[...before.values()].filter(isReady).length, after.filter(isReady).length];
  if (created + restarted + deleted === 0 && readyBefore === readyAfter) return undefined;
  return { object, created, restarted, deleted, readyBefore, readyAfter, runs: 1 };
}

/** Whether its pods changed before the change was made. */
export function wasChanging({ object, copied, before }: Workload): boolean {
  return podChange({ object, before: copied, after: before }) !== undefined;
}

/** A new image restarts a container within its pod. */
function hasSameImages(before: Pod | undefined, after: Pod): boolean {
  const images = ({ spec }: Pod): unknown => spec?.containers.map(({ image }) => image);
  return before !== undefined && (before === after || jsonEqual(images(before), images(after)));
}

export function pendingPods(simulation: Simulation, { object, before, after }: Workload): PendingPods | undefined {
  const reasons = (pods: readonly Pod[], rest: Rest): readonly string[] =>
    pods.filter(isActive).flatMap((pod) => whyPending(pod, rest) ?? []);
  const [earlier, later] = [reasons(before, simulation.before), reasons(after, simulation.after)];
  const message = later.find((reason) => !earlier.includes(reason)) ?? later[0];
  if (message === undefined || later.length <= earlier.length) return undefined;
  return { object, pods: later.length - earlier.length, message, runs: 1 };
}

function whyPending(pod: Pod, { obstacles }: Rest): string | undefined {
  if ((pod.spec?.nodeName ?? "") !== "") return obstacles.get(pod.metadata.uid ?? "");
  const gates = (pod.spec?.schedulingGates ?? []).map(({ name }) => name);
  if (gates.length > 0) return `waiting for the scheduling gates ${gates.join(", ")}`;
  return withoutPreemption(textAt(conditionOf(pod, "PodScheduled"), "message")) || "waiting for its resource claims";
}

/** Shortens a message of the scheduler. What preemption could not do adds nothing to why a pod does not fit. */
export function withoutPreemption(message: string): string {
  return message.replace(/ (?:no new claims.*)?preemption: .*$/s, "");
}
