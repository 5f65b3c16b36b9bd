// Narrows down the pods that a selector may match, and the selectors that may match a pod. Matching every selector of a
// namespace against every pod of it takes quadratic time. The caller still applies the whole selector.
import {
  type Change,
  type Labels,
  type ObjectLike,
  type ObjectView,
  type Pod,
  resources,
  type ResourceType,
  viewIndex,
  type ViewIndex,
} from "@keelson/api";

export const podsByLabel = viewIndex(resources.pods, "label", (pod) => indexValues(pod, pod.metadata.labels));

/** In key order, at least the pods in the namespace of `selecting` that have all of the labels. Needs `podsByLabel`. */
export function candidatePods(view: ObjectView, selecting: ObjectLike, required: Labels | undefined): readonly Pod[] {
  const lists = indexValues(selecting, required).map((value) => view.by(resources.pods, podsByLabel.name, value));
  return lists.sort((a, b) => a.length - b.length)[0] ?? view.list(resources.pods, namespaceOf(selecting));
}

const selectorIndex = "selector";

/** Indexes an object by one of the labels that it requires of pods, or by its namespace if it requires none. */
export function bySelector<T extends ObjectLike>(
  type: ResourceType<T>,
  requiredBy: (object: T) => Labels | undefined,
): ViewIndex {
  return viewIndex(type, selectorIndex, (object) => [
    indexValues(object, requiredBy(object))[0] ?? namespaceOf(object),
  ]);
}

/** At least the objects that select the pod before or after its change. Needs `bySelector` for the type. */
export function candidateSelectors<T extends ObjectLike>(
  view: ObjectView,
  type: ResourceType<T>,
  change: Change<Pod>,
): readonly T[] {
  const pod = change.object ?? change.previous;
  const [before, after] = [change.previous?.metadata.labels, change.object?.metadata.labels];
  const values = new Set([
    namespaceOf(pod),
    ...indexValues(pod, after),
    ...(before === after ? [] : indexValues(pod, before)),
  ]);
  return [...values].flatMap((value) => view.by(type, selectorIndex, value));
}

function indexValues(object: ObjectLike, labels: Labels | undefined): readonly string[] {
  return Object.entries(labels ?? {}).map(([name, value]) => `${namespaceOf(object)}/${name}=${value}`);
}

function namespaceOf({ metadata }: ObjectLike): string {
  return metadata?.namespace ?? "";
}
