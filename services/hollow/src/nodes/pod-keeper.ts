// Simulates a fleet's pods: one write makes a pod Running, another reports its completion, and deleted pods are removed
// immediately. Level-triggered: each action follows from the pod's state in the API.
import { changed, parseTime, resources, type Change, type Pod, type PodStatus } from "@keelson/api";
import type { EventRecorder, Informer } from "@keelson/control";
import { isTerminalPhase, isTerminating } from "@keelson/pods";
import type { Scope } from "@keelson/ports";
import { podWritesMax } from "../limits.ts";
import { type FleetNode, hostIp } from "./fleet-nodes.ts";
import { type KeeperWorld, refused, work } from "./keeper.ts";
import { podEndMs, type PodRun, startPod, statusOfRun } from "./pod-run.ts";

export type PodKeeperWorld = KeeperWorld & { readonly informer: Informer<Pod>; readonly events: EventRecorder };

export function onThisNode(nodes: ReadonlyMap<string, FleetNode>, { spec }: Pod): FleetNode | undefined {
  return nodes.get(spec?.nodeName ?? "");
}

/** Reduces a steadily running pod to the fields needed to recognize that state and to delete it. */
export function shortened(pod: Pod): Pod {
  if (!isSettled(pod) || pod.spec?.restartPolicy !== "Always") return pod;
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

function isSettled({ status }: Pod): boolean {
  return status?.phase === "Running" && readiness(status) === "True" && status.podIP !== undefined;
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
    if (isTerminating(pod) || !isSettled(pod) || pod.spec?.restartPolicy !== "Always") queue.add(change.key);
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
    } else if (!isTerminalPhase(pod.status?.phase)) await this.#run(key, pod, node);
  }

  async #run(key: string, pod: Pod, node: FleetNode): Promise<void> {
    const { clock, events, queue } = this.#world;
    const nowMs = clock.wallMs();
    const known = this.#runs.get(pod.metadata?.uid ?? "");
    const run = known ?? this.#begin(pod, node, nowMs);
    if (run === undefined) return; // the scheduler never assigns a node more pods than it has IPs
    const status = statusOfRun({ ...run, pod }, nowMs, hostIp);
    const endMs = podEndMs(run);
    if (endMs !== undefined && endMs > nowMs) queue.addAfter(key, endMs - nowMs);
    const isNews = status.phase !== pod.status?.phase || status.podIP !== pod.status?.podIP;
    if (isNews || readiness(status) !== readiness(pod.status)) {
      await this.#report(key, pod, status);
      if (known === undefined) events.record(startedNote(pod), "kubelet");
    }
  }

  #begin(pod: Pod, node: FleetNode, nowMs: number): PodRun | undefined {
    const ip = pod.status?.podIP ?? node.addresses.take();
    if (ip === undefined) return undefined;
    const run = startPod(pod, ip, parseTime(pod.status?.startTime) ?? nowMs);
    this.#runs.set(pod.metadata?.uid ?? "", run);
    return run;
  }

  async #report(key: string, pod: Pod, status: PodStatus): Promise<void> {
    // The uid is a precondition: the status must not land on a later pod of the same name.
    const patch = { metadata: { uid: pod.metadata?.uid }, status };
    const patched = await this.#world.client.patch<Pod>(resources.pods, key, patch, {
      type: "strategic",
      subresource: "status",
    });
    if (!patched.ok && patched.status.code !== 404 && patched.status.code !== 409) throw refused(patched.status);
  }
}

function startedNote({ metadata, spec }: Pod): Parameters<EventRecorder["record"]>[0] {
  const { name = "", namespace, uid, resourceVersion } = metadata ?? {};
  const names = (spec?.containers ?? []).map((container) => container.name).join(", ");
  return {
    type: "Normal",
    reason: "Started",
    message: `Started container ${names}`,
    subject: { apiVersion: "v1", kind: "Pod", name, namespace, uid, resourceVersion },
  };
}
