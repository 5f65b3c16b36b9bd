// How the loss of a node is reported and recorded. A few other nodes, its witnesses, name it in their own Leases. The
// controller manager then asks its kubelet to answer, and records the outcome as a condition of the Node.
import { fnv32Text } from "@keelson/base";
import type { Lease } from "./gen/coordination-v1.ts";
import type { Node, NodeCondition } from "./gen/core-v1.ts";

export const nodeLeaseNamespace = "kube-node-lease";

/**
 * On a node's Lease: the nodes that it witnesses and cannot reach, separated by commas. It is present, if empty, on the
 * Lease of every node that probes the others. The kubelet of such a node also answers when it is suspected.
 */
export const unreachableNodesAnnotation = "keelson.dev/unreachable-nodes";

/** The condition that a Node has while its witnesses cannot reach it. Its status is always "True". */
export const unreachableCondition = "Unreachable";

/** The reasons of that condition. */
export const unreachableReasons = {
  /** The control plane waits for its kubelet to renew the node's Lease. */
  suspected: "NodeSuspected",
  /** Its kubelet has answered, so the node stays ready. */
  answering: "KubeletAnswers",
  /** Its kubelet has not answered. */
  lost: "NodeLost",
} as const;

export function unreachableConditionOf(node: Node | undefined): NodeCondition | undefined {
  return node?.status?.conditions?.find(({ type }) => type === unreachableCondition);
}

/** Whether neither its witnesses nor the control plane hear the node. It may still be running its pods. */
export function isNodeLost(node: Node | undefined): boolean {
  // A kubelet that is back posts its status before the controller can withdraw the condition.
  return unreachableConditionOf(node)?.reason === unreachableReasons.lost && readyStatusOf(node) === "Unknown";
}

/** The nodes that a node reports as unreachable; undefined if it does not probe others. */
export function unreachableNodesIn(lease: Lease | undefined): readonly string[] | undefined {
  const names = lease?.metadata.annotations?.[unreachableNodesAnnotation];
  if (names === undefined) return undefined;
  return names === "" ? [] : names.split(",");
}

/** Witnesses of one node. A loss costs this many writes of Leases, however large the cluster is. */
const witnessesMax = 5;

type RingMember = { readonly name: string; readonly position: number };

/**
 * Assigns witnesses by consistent hashing: those of a node are the ready nodes that follow it on a ring. So the nodes and
 * the controller agree on them without a message, and a node that comes or goes changes only its neighbours' witnesses.
 */
export class WitnessRing {
  readonly #members: readonly RingMember[];

  constructor(nodes: readonly Node[]) {
    const ready = nodes.filter((node) => readyStatusOf(node) === "True");
    this.#members = ready.map(({ metadata }) => ringMember(metadata.name ?? "")).sort(compareMembers);
  }

  witnessesOf(name: string): readonly string[] {
    const members = this.#members;
    const subject = ringMember(name);
    const after = members.findIndex((member) => compareMembers(member, subject) > 0);
    const witnesses: string[] = [];
    for (let step = 0; step < members.length && witnesses.length < witnessesMax; step++) {
      const member = members[(Math.max(0, after) + step) % members.length] as RingMember;
      if (member.name !== name) witnesses.push(member.name);
    }
    return witnesses;
  }
}

function ringMember(name: string): RingMember {
  // One round of FNV leaves names with consecutive numbers close together, and those tend to share a rack.
  return { name, position: fnv32Text(`${fnv32Text(name)} ${name}`) };
}

function compareMembers(a: RingMember, b: RingMember): number {
  return a.position - b.position || Number(a.name > b.name) - Number(a.name < b.name);
}

function readyStatusOf(node: Node | undefined): string | undefined {
  return node?.status?.conditions?.find(({ type }) => type === "Ready")?.status;
}
