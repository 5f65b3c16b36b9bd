// The controllers of EndpointSlices and disruption budgets match every selector of a namespace against every pod of it. A
// copy reconciles all of them at once, which takes quadratic time in a large namespace. So they get a view whose lists
// leave out what cannot match, from indexes by label that a resident controller would not want to keep in memory.
import {
  type Change,
  childAt,
  type ControllerSpec,
  type KubeObject,
  type Labels,
  type ObjectLike,
  type ObjectView,
  resources,
  type ResourceType,
  viewIndex,
} from "@keelson/api";
import { disruptionController, endpointSliceController } from "@keelson/controllers";

const { pods } = resources;
const index = "label";

/** `path` leads to the labels that an object of `type` requires of its pods. */
type Selecting = { readonly type: ResourceType; readonly path: readonly string[] };

export const selectingControllers: readonly ControllerSpec[] = [
  narrowed(endpointSliceController, { type: resources.services, path: ["spec", "selector"] }),
  narrowed(disruptionController, { type: resources.poddisruptionbudgets, path: ["spec", "selector", "matchLabels"] }),
];

function narrowed(spec: ControllerSpec, { type, path }: Selecting): ControllerSpec {
  const requiredBy = (object: ObjectLike | undefined): readonly string[] =>
    labelKeys(object, childAt(object as KubeObject | undefined, ...path) as Labels | undefined);
  const forKey = (view: ObjectView, key: string): ObjectView => {
    const lists = requiredBy(view.get(type, key)).map((label) => view.by(pods, index, label));
    const [shortest] = lists.sort((a, b) => a.length - b.length);
    return shortest === undefined ? view : withList(view, pods, shortest);
  };
  const forChange = (view: ObjectView, { previous, object }: Change<ObjectLike>): ObjectView => {
    const pod = object ?? previous;
    const [before, after] = [previous?.metadata?.labels, object?.metadata?.labels];
    const labels = [anyLabel(pod), ...labelKeys(pod, after), ...(before === after ? [] : labelKeys(pod, before))];
    const selecting = new Set<ObjectLike>();
    for (const label of labels) for (const one of view.by(type, index, label)) selecting.add(one);
    return withList(view, type, [...selecting]);
  };
  return {
    ...spec,
    indexes: [
      ...(spec.indexes ?? []),
      viewIndex(pods, index, (pod) => labelKeys(pod, pod.metadata.labels)),
      // Any one of its labels is enough to find it.
      viewIndex(type, index, (object) => [requiredBy(object)[0] ?? anyLabel(object)]),
    ],
    triggers: spec.triggers.map((one) =>
      one.type === pods ? { ...one, keys: (change, view) => one.keys(change, forChange(view, change)) } : one,
    ),
    plan: (view, key, context) => spec.plan(forKey(view, key), key, context),
    planYielding: undefined,
  };
}

function labelKeys(object: ObjectLike | undefined, labels: Labels = {}): readonly string[] {
  return Object.entries(labels).map(([name, value]) => `${anyLabel(object)}${name}=${value}`);
}

/** For a selector that requires no label. */
function anyLabel(object: ObjectLike | undefined): string {
  return `${object?.metadata?.namespace ?? ""}/`;
}

function withList(view: ObjectView, listed: ResourceType, objects: readonly ObjectLike[]): ObjectView {
  return {
    list: (type, namespace) => (type === listed ? (objects as never) : view.list(type, namespace)),
    get: (type, key) => view.get(type, key),
    by: (type, name, value) => view.by(type, name, value),
    revision: (type) => view.revision(type),
    gone: (type, uid) => view.gone(type, uid),
    seenMs: (type, key) => view.seenMs(type, key),
  };
}
