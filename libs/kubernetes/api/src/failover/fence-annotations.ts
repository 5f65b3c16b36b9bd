// The state of fenced failover, which is all in annotations of Nodes, so that a Node's resourceVersion decides every race.
// docs/workloads/failover.md has the protocol. A node can write any text there, so a malformed value reads as absent.
import { ipFamily, tryParseJson } from "@keelson/base";
import type { Node } from "../gen/core-v1.ts";
import { isJsonObject } from "../object/json.ts";

export const fenceAnnotations = {
  /** A `FenceLease`, written by the node's kubelet. It does not change while there is a `fence`. */
  lease: "keelson.dev/fence-lease",
  /** A `Fence`, written by the controller manager. */
  fence: "keelson.dev/fence",
  /** The `FenceWitness`es that the node's pod network proposes to its kubelet, which cannot read other Nodes. */
  proposedWitnesses: "keelson.dev/fence-witnesses",
  /** On a witness, written by its pod network: the `id` of each fence that it consents to, by the name of that Node. */
  consents: "keelson.dev/fence-consents",
} as const;

/** Another node that can renew the lease, and its IPv4 address. */
export type FenceWitness = { readonly name: string; readonly address: string };

/** A node's statement that its kernel passes the traffic of these pods only while it holds a lease. */
export type FenceLease = {
  readonly pods: readonly { readonly uid: string; readonly ips: readonly string[] }[];
  /** Without any, the pods need no lease and the node cannot be fenced. */
  readonly witnesses: readonly FenceWitness[];
  /** The statement holds only for this boot. After another, the pods may run under a kubelet that knows no fence. */
  readonly bootId?: string | undefined;
};

export type Fence = {
  /** Never used twice for a Node. */
  readonly id: string;
  /** `revoking`: the lease is no longer renewed; this may be withdrawn. `fenced`: it has run out, and its pods must end. */
  readonly phase: "revoking" | "fenced";
};

type Annotated = Pick<Node, "metadata"> | undefined;

export function fenceLeaseOf(node: Annotated): FenceLease | undefined {
  const lease = jsonAnnotation(node, fenceAnnotations.lease);
  if (!isJsonObject(lease)) return undefined;
  const { pods, witnesses } = lease;
  return Array.isArray(pods) && pods.every(isLeasedPod) && isWitnessList(witnesses) ? (lease as FenceLease) : undefined;
}

export function fenceOf(node: Annotated): Fence | undefined {
  const fence = jsonAnnotation(node, fenceAnnotations.fence);
  if (!isJsonObject(fence)) return undefined;
  const { id, phase } = fence;
  return typeof id === "string" && (phase === "revoking" || phase === "fenced") ? { id, phase } : undefined;
}

export function proposedWitnessesOf(node: Annotated): readonly FenceWitness[] {
  const witnesses = jsonAnnotation(node, fenceAnnotations.proposedWitnesses);
  return isWitnessList(witnesses) ? witnesses : [];
}

/** The `id` of the fence of that Node to which the witness consents. */
export function fenceConsentOf(witness: Annotated, nodeName: string): string | undefined {
  const consents = jsonAnnotation(witness, fenceAnnotations.consents);
  const id = isJsonObject(consents) ? consents[nodeName] : undefined;
  return typeof id === "string" ? id : undefined;
}

function jsonAnnotation(node: Annotated, name: string): unknown {
  const text = node?.metadata.annotations?.[name];
  return text === undefined ? undefined : tryParseJson(text);
}

function isLeasedPod(pod: unknown): boolean {
  if (!isJsonObject(pod)) return false;
  const { uid, ips } = pod;
  return typeof uid === "string" && Array.isArray(ips) && ips.every(isAddress);
}

function isWitnessList(list: unknown): list is readonly FenceWitness[] {
  const isWitness = (one: unknown): boolean =>
    isJsonObject(one) && typeof one["name"] === "string" && isAddress(one["address"]);
  return Array.isArray(list) && list.every(isWitness);
}

function isAddress(address: unknown): boolean {
  return typeof address === "string" && ipFamily(address) !== undefined;
}
