// The cluster as seen by plug-ins that look at more than one node. Nodes are identified by their slot.
import type { Labels, ObjectKey } from "@keelson/api";
import type { DeviceView } from "../devices/device-view.ts";
import type { DeclaredTerm } from "./affinity-terms.ts";
import type { ScratchBuffers } from "./scratch-buffers.ts";
import type { NodeGroup } from "./node-group.ts";
import type { NodeView } from "./node-state.ts";
import type { DomainCounts, PodCountQuery } from "./pod-counts.ts";
import type { PodInfo } from "./pod-info.ts";
import type { VolumeView } from "./volume-view.ts";

export interface ClusterView {
  at(slot: number): NodeView | undefined;
  readonly nodeCount: number;
  /** Scratch buffers, valid until the next scheduling cycle. */
  readonly room: ScratchBuffers;
  /** How many pods that match are in each topology domain. */
  count(question: PodCountQuery): DomainCounts;
  /** The labelled nodes that satisfy `counts`. `key` must identify every input of `counts` except the node. */
  group(key: string, topologyKey: string, counts: (node: NodeView) => boolean): NodeGroup;
  /** Affinity and anti-affinity terms of existing pods that match this pod. */
  termsAbout(pod: PodInfo): readonly DeclaredTerm[];
  /** Scheduled pods that use the claim, with the slots of their nodes. */
  usersOf(claim: ObjectKey): ReadonlyMap<ObjectKey, number> | undefined;
  /** Slots of the nodes that have the image, with its size in bytes. */
  nodesWith(image: string): ReadonlyMap<number, number> | undefined;
  /** Selectors of the Services that select such a pod. */
  serviceSelectors(namespace: string, labels: Labels): readonly Labels[];
  /** Undefined for an unknown namespace. */
  namespaceLabels(namespace: string): Labels | undefined;
  /** Incremented when a namespace's labels change. */
  readonly namespacesChanged: number;
  readonly volumes: VolumeView;
  /** Undefined: resource claims are not checked. */
  readonly devices: DeviceView | undefined;
}
