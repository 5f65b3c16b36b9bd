// Garbage collector triggers: an object is reconciled when its owner references change, when an owner is deleted, or
// when a dependent that it is waiting for is deleted.
import {
  type Change,
  type ControllerSpec,
  isTerminating,
  type ObjectLike,
  type ObjectView,
  type ResourceType,
  trigger,
} from "@keelson/api";
import { nodeKey, OwnerGraph } from "./graph.ts";
import { planGarbage } from "./plan.ts";

/** `types`: every resource whose objects can own or be owned and can be deleted. */
export function garbageCollector(types: readonly ResourceType[]): ControllerSpec {
  const graph = new OwnerGraph(types);
  return {
    name: "garbage-collector",
    component: "garbage-collector-controller",
    concurrency: 20,
    indexes: graph.indexes(),
    triggers: types.map((type) => trigger(type, (change, view) => keysOf(graph, type, change, view))),
    plan: (view, key, context) => planGarbage(graph, view, key, context),
  };
}

function keysOf(
  graph: OwnerGraph,
  type: ResourceType,
  change: Change<ObjectLike>,
  view: ObjectView,
): readonly string[] {
  const keys: string[] = [];
  const object = change.object ?? change.previous;
  const uid = object?.metadata?.uid ?? "";
  if (change.kind !== "deleted" && needsReconcile(graph, change, view)) keys.push(nodeKey(type, change.key));
  const replaced = change.kind === "updated" && change.previous.metadata?.uid !== change.object.metadata?.uid;
  const going = change.object !== undefined && isTerminating(change.object);
  if (change.kind === "deleted" || going || replaced) {
    const uids = replaced ? [change.previous.metadata?.uid ?? "", uid] : [uid];
    for (const owner of uids)
      for (const dependent of graph.dependents(view, owner))
        keys.push(nodeKey(dependent.type, keyWithin(dependent.object)));
  }
  if (change.kind === "deleted" || referencesChanged(change)) {
    for (const reference of change.previous?.metadata?.ownerReferences ?? []) {
      const ownerType = graph.typeOf(reference);
      if (ownerType !== undefined) keys.push(nodeKey(ownerType, ownerKey(ownerType, object, reference.name)));
    }
  }
  return keys;
}

/**
 * Filters out changes that cannot make an object garbage, such as status updates. Later changes to its owners trigger
 * through the owners.
 */
function needsReconcile(
  graph: OwnerGraph,
  change: Change<ObjectLike> & { readonly object: ObjectLike },
  view: ObjectView,
): boolean {
  const { object } = change;
  if (isTerminating(object)) return (object.metadata?.finalizers?.length ?? 0) > 0;
  const isKnown = change.kind === "updated" && change.previous.metadata?.uid === object.metadata?.uid;
  if (isKnown && !referencesChanged(change)) return false;
  return (object.metadata?.ownerReferences ?? []).some((reference) => {
    const owner = graph.owner(view, object, reference);
    return owner.state !== "present" || isTerminating(owner.object);
  });
}

function referencesChanged(change: Change<ObjectLike>): boolean {
  return (
    change.kind === "updated" &&
    JSON.stringify(change.previous.metadata?.ownerReferences) !==
      JSON.stringify(change.object.metadata?.ownerReferences)
  );
}

function keyWithin(object: ObjectLike): string {
  const { namespace, name = "" } = object.metadata ?? {};
  return namespace === undefined || namespace === "" ? name : `${namespace}/${name}`;
}

function ownerKey(type: ResourceType, dependent: ObjectLike | undefined, name: string): string {
  return type.namespaced ? `${dependent?.metadata?.namespace ?? ""}/${name}` : name;
}
