// Namespace deletion: deletes everything in a terminating namespace, then removes its finalizer. Remaining objects and
// finalizers are reported in its conditions, to show why it is stuck in Terminating.
import {
  type Action,
  formatTime,
  idlePlan,
  isTerminating,
  keyOf,
  type Namespace,
  type NamespaceCondition,
  type NamespaceStatus,
  type ObjectKey,
  type ObjectLike,
  type ObjectView,
  parseTime,
  type Plan,
  type PlanContext,
  resourceId,
  resources,
  type ResourceType,
} from "@keelson/api";
import { burstReplicas, namespaceGraceMs, namespaceWaitMaxMs } from "../limits.ts";
import { sameJson } from "../shared/names.ts";
import { withStatus } from "../shared/status.ts";

const type = resources.namespaces;
const ownFinalizer = "kubernetes";

export type NamespaceOptions = {
  /** Namespaced resources that can be listed and deleted and that the view holds. */
  readonly watched: readonly ResourceType[];
  /** Namespaced resources that are deleted without being watched (Events). */
  readonly unwatched: readonly ResourceType[];
};

/** Reconciles one Namespace. */
export function planNamespace(options: NamespaceOptions, view: ObjectView, key: ObjectKey, context: PlanContext): Plan {
  const namespace = view.get(type, key);
  if (namespace === undefined || !isTerminating(namespace)) return idlePlan();
  // `kubectl delete -f` of a manifest that begins with its Namespace goes on to delete the contents, and must find them.
  const beginsMs = (parseTime(namespace.metadata.deletionTimestamp) ?? 0) + namespaceGraceMs;
  if (context.nowMs < beginsMs && beginsMs - context.nowMs <= namespaceWaitMaxMs)
    return { ...idlePlan("waits for clients that are deleting its contents"), wakeAtMs: beginsMs };
  // The deletions inside it queue the key too, but they are not why the rest is deleted.
  const causeRevision = Number(namespace.metadata.resourceVersion) || 0;
  return { ...planDeletion(options, view, namespace, context), causeRevision };
}

function planDeletion(options: NamespaceOptions, view: ObjectView, namespace: Namespace, context: PlanContext): Plan {
  const key = namespace.metadata.name ?? "";
  const dependsOn = { type, key, uid: namespace.metadata.uid, isTerminating: true };
  const content = options.watched
    .map((resource) => ({ resource, items: view.list(resource, key) }))
    .filter(({ items }) => items.length > 0);
  const status = statusUpdate(namespace, nextConditions(namespace, content, context.nowMs));
  // Delete pods first: until they have stopped they need their Secrets, and the policies that restrict them.
  const pods = content.filter(({ resource }) => resource === resources.pods);
  const deletions = (pods.length > 0 ? pods : content).flatMap(({ resource, items }) =>
    items.filter((item) => !isTerminating(item)).map((item) => ({ ...deletion(resource, item), dependsOn })),
  );
  const count = content.reduce((sum, { items }) => sum + items.length, 0);
  if (deletions.length > 0) {
    return {
      steps: [deletions.slice(0, burstReplicas)],
      ...withStatus(status),
      why: `its namespace is being deleted; objects left: ${count}`,
    };
  }
  if (count > 0)
    return {
      steps: [],
      ...withStatus(status),
      why: `waits for ${content.map(({ resource, items }) => `${items.length} ${resourceId(resource)}`).join(", ")}`,
    };
  // The view may be stale, so check every resource on the server before declaring the namespace empty.
  const sweep = (types: readonly ResourceType[]): readonly Action[] =>
    types.map((resource) => ({
      verb: "deleteCollection",
      type: resource,
      namespace: key,
      dependsOn,
    }));
  if (!(namespace.spec?.finalizers ?? []).includes(ownFinalizer))
    return { steps: [], ...withStatus(status), why: "waits for other finalizers" };
  // A step that finds anything starts the plan again, and there are nearly always Events.
  return {
    steps: [sweep(options.unwatched), sweep(options.watched), [finalize(namespace)]],
    why: "nothing is left in it: finalize",
  };
}

function deletion(resource: ResourceType, item: ObjectLike): Action {
  return { verb: "delete", type: resource, key: keyOf(item), uid: item.metadata?.uid, propagation: "Background" };
}

function finalize(namespace: Namespace): Action {
  const object: Namespace = {
    ...namespace,
    spec: { ...namespace.spec, finalizers: (namespace.spec?.finalizers ?? []).filter((name) => name !== ownFinalizer) },
  };
  return { verb: "update", type, object, subresource: "finalize" };
}

function statusUpdate(namespace: Namespace, conditions: readonly NamespaceCondition[]): Action | undefined {
  if (sameJson(namespace.status?.conditions ?? [], conditions)) return undefined;
  const status: NamespaceStatus = { ...namespace.status, phase: "Terminating", conditions };
  return { verb: "update", type, object: { ...namespace, status } as Namespace, subresource: "status" };
}

type Content = readonly { readonly resource: ResourceType; readonly items: readonly ObjectLike[] }[];

function nextConditions(namespace: Namespace, content: Content, nowMs: number): readonly NamespaceCondition[] {
  const finalizers = new Map<string, number>();
  for (const { items } of content) {
    for (const item of items)
      for (const name of item.metadata?.finalizers ?? []) finalizers.set(name, (finalizers.get(name) ?? 0) + 1);
  }
  const remaining = content
    .map(({ resource, items }) => `${resourceId(resource)}. has ${items.length} resource instances`)
    .join(", ");
  const waiting = [...finalizers].map(([name, count]) => `${name} in ${count} resource instances`).join(", ");
  const set = (
    conditionType: string,
    bad: string,
    texts: { readonly badReason: string; readonly goodReason: string; readonly good: string },
  ): NamespaceCondition => {
    const next =
      bad === ""
        ? { status: "False", reason: texts.goodReason, message: texts.good }
        : { status: "True", reason: texts.badReason, message: bad };
    const before = namespace.status?.conditions?.find((condition) => condition.type === conditionType);
    const since = before?.status === next.status ? before.lastTransitionTime : formatTime(nowMs);
    return { type: conditionType, ...next, lastTransitionTime: since };
  };
  return [
    set("NamespaceContentRemaining", remaining === "" ? "" : `Some resources are remaining: ${remaining}`, {
      badReason: "SomeResourcesRemain",
      goodReason: "ContentRemoved",
      good: "All content successfully removed",
    }),
    set(
      "NamespaceFinalizersRemaining",
      waiting === "" ? "" : `Some content in the namespace has finalizers remaining: ${waiting}`,
      {
        badReason: "SomeFinalizersRemain",
        goodReason: "ContentHasNoFinalizers",
        good: "All content-preserving finalizers finished",
      },
    ),
  ];
}
