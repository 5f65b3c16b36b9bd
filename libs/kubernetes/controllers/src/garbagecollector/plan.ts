// Garbage collection: deletes dependents whose owners are all gone. With foreground deletion an owner waits for its
// blocking dependents; with orphan deletion it first removes their references. Owners are identified by UID.
import {
  type Action,
  type EventNote,
  idlePlan,
  isTerminating,
  keyOf,
  type ObjectLike,
  type ObjectView,
  type OwnerReferenceLike,
  type Plan,
  type PlanContext,
  type ResourceType,
} from "@keelson/api";
import { recheckMs, unknownKindRecheckMs } from "../limits.ts";
import { eventAbout } from "../shared/events.ts";
import { patchOwners } from "../shared/owners.ts";
import { patchMetadata } from "../shared/update.ts";
import type { GraphNode, OwnerGraph, OwnerState } from "./graph.ts";

const foreground = "foregroundDeletion";
const orphan = "orphan";

/** Reconciles one object, identified by its graph key. */
export function planGarbage(graph: OwnerGraph, view: ObjectView, key: string, context: PlanContext): Plan {
  const node = graph.node(key);
  const object = node === undefined ? undefined : view.get(node.type, node.key);
  if (node === undefined || object === undefined) return idlePlan();
  if (isTerminating(object)) {
    if (hasFinalizer(object, orphan)) return planOrphaning(graph, view, { node, object, context });
    return hasFinalizer(object, foreground) ? planForeground(graph, view, node, object) : idlePlan();
  }
  return planDependent(graph, view, { node, object, context });
}

type Subject = { readonly node: GraphNode; readonly object: ObjectLike; readonly context: PlanContext };

function planDependent(graph: OwnerGraph, view: ObjectView, { node, object, context }: Subject): Plan {
  const references = object.metadata?.ownerReferences ?? [];
  if (references.length === 0) return idlePlan();
  const owners = references.map((reference) => ({ reference, owner: graph.owner(view, object, reference) }));
  const unknown = owners.find(({ owner }) => owner.state === "unknown");
  if (unknown?.owner.state === "unknown") {
    if (!unknown.owner.arrives) return { ...idlePlan(), wakeAtMs: context.nowMs + unknownKindRecheckMs };
    const needsRevision = Number(object.metadata?.resourceVersion ?? 0);
    return { steps: [], why: "", needsRevision, wakeAtMs: context.nowMs + recheckMs };
  }
  const events = owners
    .filter(({ owner }) => owner.state === "unreachable" || (owner.state === "absent" && owner.isElsewhere === true))
    .map(({ reference }) => misplaced(node.type, object, reference));
  const plan = planOwned(graph, view, { node, object, owners });
  return events.length === 0 ? plan : { ...plan, events };
}

type Owned = Omit<Subject, "context"> & {
  readonly owners: readonly { readonly reference: OwnerReferenceLike; readonly owner: OwnerState }[];
};

/** Plans for a dependent once the state of each owner is known. */
function planOwned(graph: OwnerGraph, view: ObjectView, { node, object, owners }: Owned): Plan {
  const references = owners.map(({ reference }) => reference);
  const dangling = owners.filter(({ owner }) => owner.state === "absent");
  const waiting = owners.filter(({ owner }) => isDeletingDependents(owner));
  const solid = owners.filter((entry) => !dangling.includes(entry) && !waiting.includes(entry));
  if (dangling.length === 0 && waiting.length === 0) return idlePlan();
  if (solid.length > 0) {
    const kept = solid.map(({ reference }) => reference);
    return {
      steps: [[patchOwners(node.type, object, kept)]],
      why: `${references.length - kept.length} of its ${references.length} owners are gone`,
    };
  }
  const dependents = graph.dependents(view, object.metadata?.uid ?? "");
  const isCycle = dependents.some((each) => isTerminating(each.object) && hasFinalizer(each.object, foreground));
  if (waiting.length > 0 && isCycle && references.some(({ blockOwnerDeletion }) => blockOwnerDeletion === true)) {
    const open = references.map((reference) => ({ ...reference, blockOwnerDeletion: false }));
    return {
      steps: [[patchOwners(node.type, object, open)]],
      why: "its owner and its dependent wait for each other: clears blockOwnerDeletion",
    };
  }
  const hasDependents = dependents.length > 0;
  const propagation = waiting.length > 0 && hasDependents ? "Foreground" : inherited(object);
  const why = waiting.length > 0 ? "its owner waits for it to be deleted" : "its owner is gone";
  return { steps: [[deletion(node.type, object, propagation)]], why };
}

/** The warning for an owner that is neither in its dependent's namespace nor cluster-scoped. */
function misplaced(type: ResourceType, object: ObjectLike, reference: OwnerReferenceLike): EventNote {
  const { apiVersion, kind, name, uid } = reference;
  const namespace = object.metadata?.namespace ?? "";
  const named = `[${apiVersion}/${kind}, namespace: ${namespace}, name: ${name}, uid: ${uid}]`;
  return eventAbout(type, object, {
    type: "Warning",
    reason: "OwnerRefInvalidNamespace",
    message: `ownerRef ${named} does not exist in namespace "${namespace}"`,
  });
}

/** The owner is being deleted in the foreground. That deletes all its dependents, including those it does not wait for. */
function isDeletingDependents(owner: OwnerState): boolean {
  return owner.state === "present" && isTerminating(owner.object) && hasFinalizer(owner.object, foreground);
}

function inherited(object: ObjectLike): "Orphan" | "Foreground" | "Background" {
  if (hasFinalizer(object, orphan)) return "Orphan";
  return hasFinalizer(object, foreground) ? "Foreground" : "Background";
}

function deletion(type: ResourceType, object: ObjectLike, propagation: "Orphan" | "Foreground" | "Background"): Action {
  // The resourceVersion precondition protects an object that has just gained a new owner.
  return {
    verb: "delete",
    type,
    key: keyOf(object),
    uid: object.metadata?.uid,
    resourceVersion: object.metadata?.resourceVersion,
    propagation,
  };
}

function planForeground(graph: OwnerGraph, view: ObjectView, node: GraphNode, object: ObjectLike): Plan {
  const uid = object.metadata?.uid ?? "";
  const blocking = graph.dependents(view, uid).filter(
    (dependent) =>
      // A cluster-scoped object's reference to a namespaced owner cannot be resolved, so it is never collected.
      (!node.type.namespaced || (dependent.object.metadata?.namespace ?? "") !== "") &&
      dependent.object.metadata?.ownerReferences?.some(
        (reference) => reference.uid === uid && reference.blockOwnerDeletion === true,
      ) === true,
  );
  if (blocking.length === 0)
    return {
      steps: [[dropFinalizer(node.type, object, foreground)]],
      why: "no dependent blocks its deletion any more",
    };
  // The dependents are deleted by their own reconciles; this one only waits.
  return { steps: [], why: `waits for ${blocking.length} dependents` };
}

function planOrphaning(graph: OwnerGraph, view: ObjectView, { node, object, context }: Subject): Plan {
  // Wait for the informers: a dependent that is not cached yet would not be orphaned, and so would be deleted.
  const needsRevision = Number(object.metadata?.resourceVersion ?? 0);
  const isBehind = (type: ResourceType): boolean => {
    const revision = view.revision(type);
    return revision !== 0 && revision < needsRevision; // 0: not served
  };
  if (graph.types.some(isBehind)) return { steps: [], why: "", needsRevision, wakeAtMs: context.nowMs + recheckMs };
  const uid = object.metadata?.uid ?? "";
  const releases = graph.dependents(view, uid).map((dependent) =>
    patchOwners(
      dependent.type,
      dependent.object,
      (dependent.object.metadata?.ownerReferences ?? []).filter((reference) => reference.uid !== uid),
    ),
  );
  return {
    steps: [releases, [dropFinalizer(node.type, object, orphan)]].filter((step) => step.length > 0),
    why: `orphans ${releases.length} dependents`,
  };
}

function dropFinalizer(type: ResourceType, object: ObjectLike, name: string): Action {
  const { finalizers = [] } = object.metadata ?? {};
  return patchMetadata(type, object, { finalizers: finalizers.filter((finalizer) => finalizer !== name) });
}

function hasFinalizer(object: ObjectLike, name: string): boolean {
  return object.metadata?.finalizers?.includes(name) === true;
}
