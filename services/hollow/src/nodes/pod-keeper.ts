// Simulates a fleet's pods: one write makes a pod Running, others report exits and restarts, and deleted pods are
// removed immediately. Level-triggered: each action follows from the pod's state in the API.
import { type Change, changed, isTerminating, parseTime, type Pod, type PodStatus, resources } from "@keelson/api";
import type { EventRecorder, Informer } from "@keelson/control";
import { isTerminalPhase } from "@keelson/pods";
import type { Scope } from "@keelson/ports";
import { podWakeMsMax, podWritesMax } from "../limits.ts";
import { type FleetNode, hostIp } from "./fleet-nodes.ts";
import { type KeeperWorld, refused, work } from "./keeper.ts";
import { podAt, type PodRun, runsForEver, startPod, updateRun } from "./pod-run.ts";

export type PodKeeperWorld = KeeperWorld & { readonly informer: Informer<Pod>; readonly events: EventRecorder };

export function onThisNode(nodes: ReadonlyMap<string, FleetNode>, { spec }: Pod): FleetNode | undefined {
  return nodes.get(spec?.nodeName ?? "");
}

/** Reduces a steadily running pod to the fields needed to recognize that state and to delete it. */
export function shortened(pod: Pod): Pod {
  if (pod.spec === undefined || !isSteady(pod)) return pod;
  const { name, namespace, uid, resourceVersion, deletionTimestamp } = pod.metadata ?? {};
  const { phase, podIP, conditions = [] } = pod.status ?? {};
  return {
    metadata: {
      name,
      namespace,
      uid,
      resourceVersion,
      ...(deletionTimestamp === undefined ? {} : { deletionTimestamp }),
    },
    spec: { nodeName: pod.spec.nodeName, containers: [], restartPolicy: "Always" },
    status: { phase, podIP, conditions: conditions.filter(({ type }) => type === "Ready") },
  };
}

/** Whether the pod is ready, and stays so until it is changed or deleted. */
function isSteady(pod: Pod): boolean {
  const { metadata, spec, status } = pod;
  // A change of the spec, such as a resize, has yet to be reported.
  if (status?.observedGeneration !== metadata.generation) return false;
  const isReady = status?.phase === "Running" && readiness(status) === "True" && status.podIP !== undefined;
  return isReady && spec?.restartPolicy === "Always" && runsForEver(pod);
}

/** The parts of a status whose change is worth a write. Times are left out: the API rounds them to seconds. */
function outline(status: PodStatus | undefined): string {
  const containers = [...(status?.initContainerStatuses ?? []), ...(status?.containerStatuses ?? [])];
  const states = containers.map(({ restartCount, state }) => [
    restartCount,
    state?.running !== undefined,
    state?.waiting?.reason,
    state?.waiting?.message,
    state?.terminated?.exitCode,
  ]);
  return JSON.stringify([status?.observedGeneration, status?.phase, status?.podIP, readiness(status), states]);
}

function readiness(status: PodStatus | undefined): string | undefined {
  return status?.conditions?.find(({ type }) => type === "Ready")?.status;
}

export class PodKeeper {
  readonly #world: PodKeeperWorld;
  /** By uid. */
  readonly #runs = new Map<string, PodRun>();

  constructor(world: PodKeeperWorld) {
    this.#world = world;
  }

  start(scope: Scope): void {
    const { informer } = this.#world;
    scope.onStop(informer.onChange((change) => this.#onChange(change)));
    work(this.#world, scope, { name: "pods", atOnce: podWritesMax, step: (key) => this.#keep(key) });
  }

  #onChange(change: Change<Pod>): void {
    const { nodes, queue } = this.#world;
    const pod = changed(change);
    const node = onThisNode(nodes, pod);
    if (node === undefined) return;
    const before = change.previous;
    if (before !== undefined && (change.kind === "deleted" || before.metadata?.uid !== pod.metadata?.uid))
      this.#release(node, before);
    if (change.kind === "deleted") return;
    if (change.kind === "added" && pod.status?.podIP !== undefined) node.addresses.reserve(pod.status.podIP);
    if (isTerminating(pod) || !isSteady(pod)) queue.add(change.key);
    // Pods that run forever need no state here: their IP is in their status.
    else this.#runs.delete(pod.metadata?.uid ?? "");
  }

  #release(node: FleetNode, { metadata, status }: Pod): void {
    const uid = metadata?.uid ?? "";
    const ip = this.#runs.get(uid)?.ip ?? status?.podIP;
    if (ip !== undefined) node.addresses.release(ip);
    this.#runs.delete(uid);
  }

  async #keep(key: string): Promise<void> {
    const { client, informer, nodes } = this.#world;
    const pod = informer.get(key);
    const node = pod === undefined ? undefined : onThisNode(nodes, pod);
    if (pod === undefined || node === undefined) return;
    if (isTerminating(pod)) {
      const deleted = await client.delete(resources.pods, key, { uid: pod.metadata?.uid, gracePeriodSeconds: 0 });
      if (!deleted.ok && deleted.status.code !== 404 && deleted.status.code !== 409) throw refused(deleted.status);
    } else if (!isTerminalPhase(pod.status?.phase) && !isSteady(pod)) await this.#run(key, pod, node);
  }

  async #run(key: string, pod: Pod, node: FleetNode): Promise<void> {
    const { clock, events, queue } = this.#world;
    const nowMs = clock.wallMs();
    const uid = pod.metadata?.uid ?? "";
    const known = this.#runs.get(uid);
    const run = known === undefined ? begin(pod, node, nowMs) : updateRun(known, pod, nowMs);
    if (run === undefined) return; // the scheduler never assigns a node more pods than it has IPs
    this.#runs.set(uid, run);
    const { status, changesMs } = podAt(run, nowMs, hostIp);
    if (Number.isFinite(changesMs)) queue.addAfter(key, Math.min(changesMs - nowMs, podWakeMsMax));
    if (outline(status) === outline(pod.status)) return;
    await this.#report(key, pod, status);
    if (known === undefined && pod.status?.podIP === undefined) events.record(firstEvent(pod, status), "kubelet");
  }

  async #report(key: string, pod: Pod, status: PodStatus): Promise<void> {
    // Conditions are merged by type. Without the nulls, one that has become true would keep the reason why it was false.
    const conditions = status.conditions?.map((condition) => ({ reason: null, message: null, ...condition }));
    // The uid is a precondition: the status must not land on a later pod of the same name.
    const patch = { metadata: { uid: pod.metadata?.uid }, status: { ...status, conditions } };
    const patched = await this.#world.client.patch<Pod>(resources.pods, key, patch, {
      type: "strategic",
      subresource: "status",
    });
    if (!patched.ok && patched.status.code !== 404 && patched.status.code !== 409) throw refused(patched.status);
  }
}

function begin(pod: Pod, node: FleetNode, nowMs: number): PodRun | undefined {
  const ip = pod.status?.podIP ?? node.addresses.take();
  return ip === undefined ? undefined : startPod(pod, ip, parseTime(pod.status?.startTime) ?? nowMs);
}

/** The pod's only Event names an image that is missing, or else says that its containers have started. */
function firstEvent({ metadata }: Pod, status: PodStatus): Parameters<EventRecorder["record"]>[0] {
  const { name = "", namespace, uid, resourceVersion } = metadata ?? {};
  const subject = { apiVersion: "v1", kind: "Pod", name, namespace, uid, resourceVersion };
  const { initContainerStatuses = [], containerStatuses = [] } = status;
  const containers = [...initContainerStatuses, ...containerStatuses];
  const unpulled = containers.find(({ state }) => state?.waiting?.reason === "ErrImagePull");
  if (unpulled !== undefined) {
    const message = `Failed to pull image "${unpulled.image}": ${unpulled.state?.waiting?.message}`;
    return { type: "Warning", reason: "Failed", message, subject };
  }
  return { type: "Normal", reason: "Started", message: "Container started", subject };
}
