// The trial for a pod that fits no node: the scheduler's own filters decide.
import { withDefaultResources } from "@keelson/admission";
import type { JsonObject, LimitRange, Pod } from "@keelson/api";
import { type ClusterObjects, defaultProfile, explainScheduling } from "@keelson/scheduling";
import { listAt, textAt, withField } from "../json.ts";
import { builtinRef, isResource } from "../object-ref.ts";
import type { Found } from "../reader.ts";
import { isCreation, touches } from "./edits.ts";
import { timelineOf } from "./last-healthy.ts";
import { neighborDependencies } from "./neighbors.ts";
import { referencesOf } from "./references.ts";
import type { Dependency } from "./steps.ts";
import { findCause, type Scene } from "./trial.ts";
import type { Verdict } from "./verdict.ts";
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

export async function whyUnschedulable(scene: Scene, subject: Subject, answer: string): Promise<Verdict> {
  const { started } = await timelineOf(scene.reader, subject);
  const { namespace } = subject.workload;
  const hasNeighbors = crowded.test(answer);
  const lead = { weight: 6, reason: "template", text: "it changed where the pod fits" } as const;
  return findCause(scene, {
    healthy: started,
    dependencies: [
      templateDependency(subject, {
        healthy: started?.pod,
        hasScale: hasNeighbors,
        weigh: ({ field }) => (placementFields.has(field) ? lead : undefined),
      }),
      nodes,
      ...(defaultedResourcesOf(subject.pod).length > 0 ? [limitRangesOf(namespace)] : []),
      ...(hasNeighbors ? neighborDependencies(subject, await scene.present.list("pods", "")) : []),
    ],
    passes: async (state) => {
      const pod = state.podOf(subject);
      if (pod === undefined) return true;
      const objects = {
        ...(await storageOf(state, pod)),
        nodes: (await state.list("nodes", "")).map(({ object }) => withoutCordonTaint(object)),
        pods: hasNeighbors ? await state.podsBeside(subject, "") : [],
        namespaces: [],
        services: [],
      };
      const verdicts = explainScheduling(
        objects as object as ClusterObjects,
        await withDefaults(state, pod),
        defaultProfile,
      );
      return verdicts.some(({ rejections }) => rejections.length === 0);
    },
    kind: "scheduler",
    outcome: "the scheduler finds a node",
  });
}

/** A controller mirrors `spec.unschedulable` in this taint. The field alone decides here, so that its writer is found. */
const cordonTaint = "node.kubernetes.io/unschedulable";

const nodes: Dependency = {
  ref: builtinRef("nodes", "", ""),
  weigh: (edit) => {
    if (isCreation(edit) || !touches(edit, "metadata.labels", "spec.taints", "spec.unschedulable")) return undefined;
    const taint = textAt(edit.after ?? edit.before, "key");
    // The node lifecycle controller's taints report a node's state. They are nobody's change.
    if (taint.startsWith("node.kubernetes.io/")) return undefined;
    const isAddedLabel = edit.path[1] === "labels" && edit.before === undefined;
    return { weight: isAddedLabel ? 1 : 5, reason: "node", text: "it changed which pods the node takes" };
  },
};

function withoutCordonTaint(node: JsonObject): JsonObject {
  const taints = listAt(node, "spec", "taints").filter((taint) => textAt(taint, "key") !== cordonTaint);
  return withField(node, ["spec", "taints"], taints);
}

async function storageOf(
  state: WhatIf,
  pod: JsonObject,
): Promise<Record<"claims" | "volumes" | "storageClasses", readonly object[]>> {
  const claims: JsonObject[] = [];
  const volumes: JsonObject[] = [];
  const objectsOf = (found: readonly Found[]): JsonObject[] => found.map(({ object }) => object);
  for (const { ref } of referencesOf(pod)) {
    const claim = isResource(ref, "persistentvolumeclaims") ? await state.get(ref) : undefined;
    if (claim === undefined) continue;
    claims.push(claim);
    const volume = await state.get(builtinRef("persistentvolumes", "", textAt(claim, "spec", "volumeName")));
    if (volume !== undefined) volumes.push(volume);
  }
  if (volumes.length === claims.length) return { claims, volumes, storageClasses: [] };
  return {
    claims,
    volumes: objectsOf(await state.list("persistentvolumes", "")),
    storageClasses: objectsOf(await state.list("storageclasses.storage.k8s.io", "")),
  };
}

export function limitRangesOf(namespace: string): Dependency {
  const lead = { weight: 5, reason: "policy", text: "it changed the defaults and limits for containers" } as const;
  return { ref: builtinRef("limitranges", namespace, ""), weigh: (edit) => (touches(edit, "spec") ? lead : undefined) };
}

type Defaulted = { readonly container: string; readonly kind: string; readonly resource: string };

/** The requests and limits that LimitRanger filled in, by its own account in an annotation. */
export function defaultedResourcesOf(pod: JsonObject): readonly Defaulted[] {
  const said = textAt(pod, "metadata", "annotations", "kubernetes.io/limit-ranger").replace(/^[^:]*: /, "");
  return said.split("; ").flatMap((part) => {
    const [, resources, kind, container = ""] = /^(.+) (request|limit) for container (\S+)$/.exec(part) ?? [];
    return (resources?.split(", ") ?? []).map((resource) => ({ container, kind: `${kind}s`, resource }));
  });
}

/** The pod with the defaults of that state's LimitRanges in place of those that it got. */
async function withDefaults(state: WhatIf, pod: JsonObject): Promise<Pod> {
  const defaulted = defaultedResourcesOf(pod);
  if (defaulted.length === 0) return pod as Pod;
  const containers = listAt(pod, "spec", "containers").map((container) =>
    defaulted
      .filter((one) => one.container === textAt(container, "name"))
      .reduce(
        (rest, one) => withField(rest, ["resources", one.kind, one.resource], undefined),
        container as JsonObject,
      ),
  );
  const ranges = await state.list("limitranges", textAt(pod, "metadata", "namespace"));
  const bare = withField(pod, ["spec", "containers"], containers) as Pod;
  return withDefaultResources(
    bare,
    ranges.map(({ object }) => object as LimitRange),
  );
}
