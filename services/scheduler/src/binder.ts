// The scheduler's writes: bindings, deletion of preemption victims, and the status of pods that wait.
import { formatTime, resources, type EventNote, type ObjectKey, type Pod, type PodCondition } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import type { ApiClient, ApiOutcome, Authority, EventRecorder, RequestCause } from "@keelson/control";
import type { PodInfo } from "@keelson/scheduling";
import type { Extender } from "./extender.ts";

export type BindOutcome =
  | { readonly kind: "bound" }
  /** The pod was deleted, or another scheduler bound it. */
  | { readonly kind: "moot"; readonly message: string }
  | { readonly kind: "failed"; readonly message: string };

export type BinderWorld = {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly events: EventRecorder;
  /** Sent with every write; undefined if leader election is disabled. */
  readonly authority: Authority | undefined;
};

/** The profile that a pod asks for. It is also the source of the pod's Events. */
export function schedulerNameOf(pod: Pod): string {
  return pod.spec?.schedulerName ?? "default-scheduler";
}

/** False once leadership may have been lost. */
export function mayAct({ authority }: BinderWorld): boolean {
  return authority?.holds() ?? true;
}

/** Binds a pod to a node. API and network failures are returned, not thrown. */
export async function bindPod(
  world: BinderWorld,
  info: PodInfo,
  node: string,
  cause: RequestCause,
): Promise<BindOutcome> {
  const binding = {
    apiVersion: "v1",
    kind: "Binding",
    metadata: { name: info.name, namespace: info.namespace, uid: info.uid },
    target: { apiVersion: "v1", kind: "Node", name: node },
  };
  try {
    const options = { cause, authority: world.authority };
    const outcome = await world.client.createSubresource(resources.pods, info.key, "binding", binding, options);
    if (outcome.ok) return bound(world, info, node);
    const { code, message } = outcome.status;
    // This attempt or an earlier one may have bound it to this node, where it must then stay counted.
    if (code === 409 || code >= 500) return await readBindingOutcome(world, info, node, message);
    return code === 404 ? { kind: "moot", message } : { kind: "failed", message };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    if (error.code !== "api.uncertain") return { kind: "failed", message: error.message };
    return await readBindingOutcome(world, info, node, error.message);
  }
}

/** Has an extender bind the pod. It may have done so even if it reports a failure. */
export async function bindByExtender(
  world: BinderWorld,
  info: PodInfo,
  node: string,
  extender: Extender,
): Promise<BindOutcome> {
  try {
    await extender.bind(info, node);
    return bound(world, info, node);
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    const outcome = await readBindingOutcome(world, info, node, error.message);
    if (outcome.kind === "failed") recordFailure(world, info, error.message);
    return outcome;
  }
}

/** Reads the pod to find the outcome of a binding that conflicted or got no response. */
async function readBindingOutcome(
  world: BinderWorld,
  info: PodInfo,
  node: string,
  message: string,
): Promise<BindOutcome> {
  try {
    const outcome = await world.client.get<Pod>(resources.pods, info.key);
    if (!outcome.ok)
      return outcome.status.code === 404
        ? { kind: "moot", message: outcome.status.message }
        : { kind: "failed", message };
    const actual = outcome.object.spec?.nodeName ?? "";
    if (outcome.object.metadata?.uid !== info.uid) return { kind: "moot", message: "the pod was replaced" };
    if (actual === node) return bound(world, info, node);
    if (actual !== "") return { kind: "moot", message: `the pod is on ${actual}` };
    const isLeaving = (outcome.object.metadata?.deletionTimestamp ?? undefined) !== undefined;
    return { kind: isLeaving ? "moot" : "failed", message };
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return { kind: "failed", message: error.message };
  }
}

function bound(world: BinderWorld, info: PodInfo, node: string): BindOutcome {
  world.events.record(
    podEvent(info, "Normal", "Scheduled", `Successfully assigned ${info.key} to ${node}`),
    schedulerNameOf(info.pod),
  );
  return { kind: "bound" };
}

export function recordFailure(world: BinderWorld, info: PodInfo, message: string): void {
  world.events.record(podEvent(info, "Warning", "FailedScheduling", message), schedulerNameOf(info.pod));
}

/**
 * Sets the pod's PodScheduled condition, if it changed, and records an Event. `nominatedNode` is the node chosen by
 * preemption, or empty.
 */
export async function reportUnschedulable(
  world: BinderWorld,
  info: PodInfo,
  message: string,
  nominatedNode: string,
): Promise<void> {
  recordFailure(world, info, message);
  const before = info.pod.status?.conditions?.find((condition) => condition.type === "PodScheduled");
  const sameNomination = (info.pod.status?.nominatedNodeName ?? "") === nominatedNode;
  if (before?.status === "False" && before.message === message && before.reason === "Unschedulable" && sameNomination)
    return;
  const now = formatTime(world.clock.wallMs());
  const condition: PodCondition = {
    type: "PodScheduled",
    status: "False",
    reason: "Unschedulable",
    message,
    lastTransitionTime: before?.status === "False" ? (before.lastTransitionTime ?? now) : now,
  };
  const status = {
    conditions: [condition],
    ...(sameNomination ? {} : { nominatedNodeName: nominatedNode === "" ? null : nominatedNode }),
  };
  await patchStatus(world, info, status);
}

/**
 * Sets the node that the pod waits on, or clears it if `node` is empty, so that autoscalers and the next leader know.
 * Returns the revision of the write; undefined if it failed, which does not keep the pod from being bound.
 */
export async function nominate(world: BinderWorld, info: PodInfo, node: string): Promise<number | undefined> {
  try {
    const outcome = await sendStatus(world, info, { nominatedNodeName: node === "" ? null : node });
    return outcome.ok ? Number(outcome.object.metadata.resourceVersion) : undefined;
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    return undefined;
  }
}

/** Removes the victims of a preemption; those that are already gone count as removed. */
export async function evictVictims(
  world: BinderWorld,
  victims: readonly PodInfo[],
  preemptor: PodInfo,
  node: string,
): Promise<void> {
  const now = formatTime(world.clock.wallMs());
  for (const victim of victims) {
    const condition: PodCondition = {
      type: "DisruptionTarget",
      status: "True",
      reason: "PreemptionByScheduler",
      message: `${schedulerNameOf(preemptor.pod)}: preempting to accommodate a higher priority pod`,
      lastTransitionTime: now,
    };
    await patchStatus(world, victim, { conditions: [condition] });
    const outcome = await world.client.delete(resources.pods, victim.key, {
      uid: victim.uid,
      authority: world.authority,
    });
    if (outcome.ok) {
      world.events.record(
        podEvent(victim, "Normal", "Preempted", `Preempted by pod ${preemptor.uid} on node ${node}`),
        schedulerNameOf(preemptor.pod),
      );
    } else if (outcome.status.code !== 404 && outcome.status.code !== 409) {
      throw new AppError("scheduler.preemption-refused", outcome.status.message, { retryable: true });
    }
  }
}

/** Merges fields into the pod's status. */
export function sendStatus(world: BinderWorld, info: PodInfo, status: unknown): Promise<ApiOutcome<Pod>> {
  // The uid is a precondition: a patch must not land on a later pod of the same name.
  const patch = { metadata: { uid: info.uid }, status };
  return world.client.patch(resources.pods, info.key as ObjectKey, patch, {
    type: "strategic",
    subresource: "status",
    authority: world.authority,
  });
}

async function patchStatus(world: BinderWorld, info: PodInfo, status: unknown): Promise<void> {
  const outcome = await sendStatus(world, info, status);
  if (!outcome.ok && outcome.status.code !== 404 && outcome.status.code !== 409) {
    throw new AppError("scheduler.status-refused", outcome.status.message, { retryable: true });
  }
}

export function podEvent(info: PodInfo, type: EventNote["type"], reason: string, message: string): EventNote {
  return {
    type,
    reason,
    message,
    subject: {
      apiVersion: "v1",
      kind: "Pod",
      namespace: info.namespace,
      name: info.name,
      uid: info.uid,
      resourceVersion: info.pod.metadata?.resourceVersion,
    },
  };
}
