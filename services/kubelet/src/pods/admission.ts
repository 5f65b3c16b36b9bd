// Kubelet admission. A pod with spec.nodeName bypasses the scheduler, so the kubelet checks resources, host ports and
// node affinity itself. Pods that are already running are not checked again. Messages and reasons are upstream's.
import { isTerminating, type Node, type Pod, resources } from "@keelson/api";
import { isClaimedResource, isTerminalPhase, type Verdict } from "@keelson/pods";
import { matchesNodeAffinity, NodeState, podInfo, type PodInfo } from "@keelson/scheduling";
import type { ApiClient } from "@keelson/control";
import type { Scope } from "@keelson/ports";
import { nodeStatusPollMs } from "../limits.ts";

export type PodAdmissionWorld = {
  readonly client: Pick<ApiClient, "get">;
  readonly scope: Pick<Scope, "sleep" | "stopped">;
  readonly nodeName: string;
  /** The node as this kubelet last saw it. */
  readonly node: () => Node | undefined;
  readonly pods: () => readonly Pod[];
  /** Whether the runtime already has the pod, which means that an earlier kubelet admitted it. */
  readonly isHeld: (uid: string) => boolean;
};

export class PodAdmission {
  readonly #world: PodAdmissionWorld;
  /** UIDs of admitted pods. */
  readonly #taken = new Set<string>();

  constructor(world: PodAdmissionWorld) {
    this.#world = world;
  }

  /** Admits the pod, or returns the reason for rejecting it. */
  async ask(pod: Pod): Promise<Verdict | undefined> {
    if (isTerminating(pod) || isTerminalPhase(pod.status?.phase)) return undefined;
    let node = await this.#nodeWithStatus();
    if (node === undefined) return undefined;
    // Re-read the Node: the scheduler may have seen newer labels than this kubelet.
    if (!matchesNodeAffinity(podInfo(pod), new NodeState(node))) {
      const found = await this.#world.client.get(resources.nodes, this.#world.nodeName);
      if (found.ok) node = found.object;
    }
    // No await from here on, so that only the first of two pods that want one port is admitted.
    const verdict = admissionVerdict(pod, this.#others(pod), node);
    if (verdict === undefined) this.#taken.add(pod.metadata?.uid ?? "");
    return verdict;
  }

  /** Waits for the node's first status, which follows registration. Undefined if the kubelet is stopping. */
  async #nodeWithStatus(): Promise<Node | undefined> {
    const { node, scope } = this.#world;
    while (!scope.stopped) {
      const known = node();
      if (known?.status?.allocatable !== undefined) return known;
      await scope.sleep(nodeStatusPollMs);
    }
    return undefined;
  }

  forget(uid: string): void {
    this.#taken.delete(uid);
  }

  #others({ metadata }: Pod): readonly Pod[] {
    const isTaken = (uid: string): boolean => this.#taken.has(uid) || this.#world.isHeld(uid);
    return this.#world
      .pods()
      .filter((other) => other.metadata?.uid !== metadata?.uid && isTaken(other.metadata?.uid ?? ""));
  }
}

/** Undefined: the node can run the pod beside the others. */
export function admissionVerdict(pod: Pod, others: readonly Pod[], node: Node): Verdict | undefined {
  // A pod waits for devices that are unhealthy or whose plug-in is restarting, so all of them count here.
  const devices = Object.entries(node.status?.capacity ?? {}).filter(([name]) => name.includes("/"));
  const listed = Object.entries({ ...node.status?.allocatable, ...Object.fromEntries(devices) });
  // The node may still list, with no devices, a resource that a claim provides.
  const allocatable = Object.fromEntries(listed.filter(([name]) => !isClaimedResource(pod, name)));
  const state = new NodeState({ ...node, status: { ...node.status, allocatable } });
  for (const other of others) if (!isTerminalPhase(other.status?.phase)) state.add(podInfo(other));
  const info = podInfo(pod);
  const lack = shortage(info, state);
  if (lack !== undefined) {
    const { name, requested, used, capacity } = lack;
    const amounts = `requested: ${requested}, used: ${used}, capacity: ${capacity}`;
    return rejection(`OutOf${name}`, `Node didn't have enough resource: ${name}, ${amounts}`);
  }
  if (!matchesNodeAffinity(info, state))
    return unfit("NodeAffinity", "node(s) didn't match Pod's node affinity/selector");
  if (!info.hostPorts.every((port) => state.portIsFree(port)))
    return unfit("NodePorts", "node(s) didn't have free ports for the requested pod ports");
  return undefined;
}

type Shortage = {
  readonly name: string;
  readonly requested: number;
  readonly used: number;
  readonly capacity: number;
};

function shortage({ request }: PodInfo, { allocatable, requested, pods, podsMax }: NodeState): Shortage | undefined {
  // Ignore extended resources that the node does not list; the scheduler may have newer information.
  const scalars = [...request.scalars].flatMap(([name, wanted]): readonly Shortage[] => {
    const capacity = allocatable.scalars.get(name) ?? (name.startsWith("hugepages-") ? 0 : undefined);
    return capacity === undefined
      ? []
      : [{ name, requested: wanted, used: requested.scalars.get(name) ?? 0, capacity }];
  });
  const all: readonly Shortage[] = [
    { name: "pods", requested: 1, used: pods.size, capacity: podsMax },
    { name: "cpu", requested: request.cpuMilli, used: requested.cpuMilli, capacity: allocatable.cpuMilli },
    { name: "memory", requested: request.memory, used: requested.memory, capacity: allocatable.memory },
    {
      name: "ephemeral-storage",
      requested: request.ephemeralStorage,
      used: requested.ephemeralStorage,
      capacity: allocatable.ephemeralStorage,
    },
    ...scalars,
  ];
  return all.find((one) => one.requested > 0 && one.requested > one.capacity - one.used);
}

function unfit(name: string, why: string): Verdict {
  return rejection(name, `Predicate ${name} failed: ${why}`);
}

function rejection(reason: string, message: string): Verdict {
  return { reason, message: `Pod was rejected: ${message}`, told: message };
}
