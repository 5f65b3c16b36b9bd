// The counterfactual test for a pod that fits no node: the scheduler's own filters decide.
import {
  isList,
  jsonEqual,
  type JsonObject,
  type JsonValue,
  listAt,
  type Node,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
  type StorageClass,
  textAt,
} from "@keelson/api";
import { referencesOf } from "@keelson/findings";
import { builtinRef, isResource, withField } from "@keelson/history";
import { type ClusterObjects, defaultProfile, explainScheduling } from "@keelson/scheduling";
import { type Edit, isCreation, touches } from "./edits.ts";
import { timelineOf } from "./last-healthy.ts";
import { defaultedResourcesOf, limitRangesOf, withDefaults } from "./limit-ranges.ts";
import { neighborDependencies } from "./neighbors.ts";
import type { Dependency } from "./steps.ts";
import { findCause, type DiagnosisContext } from "./counterfactual.ts";
import type { Verdict } from "./verdict.ts";
import { mutatorDependencies } from "./webhooks.ts";
import type { WhatIf } from "./what-if.ts";
import { type Subject, templateDependency } from "./workload.ts";

const placementFields: ReadonlySet<string> = new Set([
  "affinity",
  "containers",
  "hostNetwork",
  "initContainers",
  "labels",
  "nodeSelector",
  "ports",
  "resources",
  "tolerations",
  "topologySpreadConstraints",
  "volumes",
]);

/** The scheduler's words for the filters that count other pods. Reading all pods is worth it only then. */
const crowded = /Insufficient|Too many pods|free ports|affinity rules|topology spread|ReadWriteOncePod/;

export async function whyUnschedulable(context: DiagnosisContext, subject: Subject, answer: string): Promise<Verdict> {
  const { started } = await timelineOf(context.reader, subject);
  const { namespace } = subject.workload;
  const hasNeighbors = crowded.test(answer);
  const lead = { weight: 6, reason: "template", text: "it changed where the pod fits" } as const;
  return findCause(context, {
    healthy: started,
    dependencies: [
      templateDependency(subject, {
        healthy: started?.pod,
        hasScale: hasNeighbors,
        weigh: ({ field }) => (placementFields.has(field) ? lead : undefined),
      }),
      nodes,
      ...(await mutatorDependencies(context.present, subject.pod)),
      ...(defaultedResourcesOf(subject.pod).length > 0 ? [limitRangesOf(namespace)] : []),
      ...(hasNeighbors ? neighborDependencies(subject, await context.present.list("pods", "")) : []),
    ],
    passes: async (state) => {
      const pod = state.podOf(subject);
      if (pod === undefined) return true;
      const objects: ClusterObjects = {
        ...(await storageOf(state, pod)),
        nodes: (await state.list("nodes", "")).map(({ object }) => withoutCordonTaint(object) as Node),
        pods: hasNeighbors ? ((await state.podsBeside(subject, "")) as readonly Pod[]) : [],
        namespaces: [],
        services: [],
      };
      const verdicts = explainScheduling(objects, await withDefaults(state, pod), defaultProfile);
      return verdicts.some(({ rejections }) => rejections.length === 0);
    },
    kind: "scheduler",
    outcome: "the scheduler finds a node",
  });
}

/**
 * A controller mirrors `spec.unschedulable` in this taint. The field alone decides here, so that its writer is found.
 */
const cordonTaint = "node.kubernetes.io/unschedulable";
const stateTaint = /^node\.kubernetes\.io\/(?:not-ready|unreachable|unschedulable|network-unavailable|\w+-pressure)$/;

const nodes: Dependency = {
  ref: builtinRef("nodes", "", ""),
  weigh: (edit) => {
    if (isCreation(edit) || !touches(edit, "metadata.labels", "spec.taints", "spec.unschedulable")) return undefined;
    const value = edit.after ?? edit.before;
    // Taints that share a key change as one list.
    const changed = isList(value) ? changedItems(edit) : [value];
    const keys = changed.map((taint) => textAt(taint, "key"));
    if (keys.every((key) => key === cordonTaint)) return undefined;
    // The node lifecycle controller's taints report a node's state.
    if (keys.every((key) => stateTaint.test(key))) return { weight: 1, reason: "node", text: "", isAccident: true };
    const isAddedLabel = edit.path[1] === "labels" && edit.before === undefined;
    return { weight: isAddedLabel ? 1 : 5, reason: "node", text: "it changed which pods the node takes" };
  },
};

function changedItems({ before, after }: Edit): readonly JsonValue[] {
  const [old, now] = [listAt(before), listAt(after)];
  const isIn = (list: readonly JsonValue[], item: JsonValue): boolean => list.some((one) => jsonEqual(one, item));
  return [...old, ...now].filter((item) => isIn(old, item) !== isIn(now, item));
}

function withoutCordonTaint(node: JsonObject): JsonObject {
  const taints = listAt(node, "spec", "taints").filter((taint) => textAt(taint, "key") !== cordonTaint);
  return withField(node, ["spec", "taints"], taints);
}

type Storage = Pick<ClusterObjects, "claims" | "volumes" | "storageClasses">;

async function storageOf(state: WhatIf, pod: JsonObject): Promise<Storage> {
  const claims: PersistentVolumeClaim[] = [];
  const volumes: PersistentVolume[] = [];
  for (const { ref } of referencesOf(pod)) {
    const claim = isResource(ref, "persistentvolumeclaims") ? await state.get(ref) : undefined;
    if (claim === undefined) continue;
    claims.push(claim as PersistentVolumeClaim);
    const volume = await state.get(builtinRef("persistentvolumes", "", textAt(claim, "spec", "volumeName")));
    if (volume !== undefined) volumes.push(volume as PersistentVolume);
  }
  if (volumes.length === claims.length) return { claims, volumes, storageClasses: [] };
  return {
    claims,
    volumes: (await state.list("persistentvolumes", "")).map(({ object }) => object as PersistentVolume),
    storageClasses: (await state.list("storageclasses.storage.k8s.io", "")).map(({ object }) => object as StorageClass),
  };
}
