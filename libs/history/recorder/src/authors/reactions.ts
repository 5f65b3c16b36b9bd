// Infers what controllers did, and because of which change, from owner references and the changes just before. A cluster
// states no causes, and leaves no trace of who deleted an object or removed a field.
import {
  controllerReference,
  fieldAt,
  isTerminating,
  jsonEqual,
  type JsonObject,
  listAt,
  numberAt,
  textAt,
} from "@keelson/api";
import type { WriteCause } from "@keelson/etcd-client";
import { builtinRef, isResource, keyOfRef, type ObjectRef, type Path, resourceName } from "@keelson/history";
import { deletionReactionMs, reactionMs, recentChangesMax } from "../limits.ts";
import { cleanerOf } from "./cleanups.ts";
import { apiServer, controllerManager, scheduler } from "./programs.ts";

export type Difference = {
  readonly ref: ObjectRef;
  readonly before: JsonObject | undefined;
  readonly after: JsonObject | undefined;
  /** The changed fields of an update. */
  readonly paths: readonly Path[];
  readonly atMs: number;
};

/** The last change of an object that controllers act on. */
type Trigger = {
  readonly revision: number;
  readonly atMs: number;
  readonly isDeletion: boolean;
  /** How many more pods its controller will delete for it. */
  surplus: number;
};

export function startsDeletion({ before, after }: Difference): boolean {
  return before !== undefined && !isTerminating(before) && (after === undefined || isTerminating(after));
}

export class Reactions {
  /** By UID. Deletions are also there by key. */
  readonly #triggers = new Map<string, Trigger>();

  /** The controller that a change without a known author probably came from. */
  authorOf(change: Difference): WriteCause | undefined {
    const actor = this.#actorOf(change);
    return actor === undefined ? undefined : { authorFrom: "context", actor, isByComponent: true };
  }

  /** The revision that a component probably reacted to. */
  parentOf(change: Difference, subresource: string): number | undefined {
    const { before, after, atMs } = change;
    const object = after ?? before;
    if (startsDeletion(change)) return (this.#deletedWith(change) ?? this.#surplusOf(change))?.revision;
    const isAboutItself = subresource === "status" || isBinding(change) || isTerminating(before);
    const trigger = this.#triggers.get(isAboutItself ? uidOf(object) : textAt(controllerReference(object), "uid"));
    return trigger !== undefined && atMs - trigger.atMs <= reactionMs ? trigger.revision : undefined;
  }

  /** Notes a change that was written as `revision`. */
  add(change: Difference, revision: number, { isByComponent = false, subresource }: WriteCause): void {
    const { ref, before, after, atMs } = change;
    const trigger = { revision, atMs, isDeletion: false, surplus: 0 };
    if (startsDeletion(change)) {
      for (const id of [uidOf(before), keyOfRef(ref)]) this.#set(id, { ...trigger, isDeletion: true });
      const shrinking = this.#surplusOf(change);
      const owner = textAt(controllerReference(before), "uid");
      if (shrinking !== undefined && isByComponent) shrinking.surplus--;
      // The pod's replacement is due to this, and not to its owner's last change.
      else if (isResource(ref, "pods") && shrinking === undefined && this.#deletedWith(change) === undefined)
        this.#set(owner, trigger);
    } else if (after !== undefined && !isTerminating(after) && subresource !== "status") {
      if (before === undefined) this.#triggers.delete(keyOfRef(ref));
      else if (jsonEqual(before["spec"], after["spec"])) return;
      const open = this.#triggers.get(uidOf(after))?.surplus ?? 0;
      this.#set(uidOf(after), { ...trigger, surplus: surplusAfter(change, open) });
    }
  }

  #actorOf(change: Difference): string | undefined {
    const { before, after } = change;
    if (startsDeletion(change)) {
      const isReaction = (this.#deletedWith(change) ?? this.#surplusOf(change)) !== undefined;
      return isReaction ? controllerManager : cleanerOf(change.ref, before ?? {}, change.atMs);
    }
    if (after === undefined || shortensGrace(change)) return apiServer;
    if (isBinding(change)) return scheduler;
    const lost = removedFrom(change, "metadata", "ownerReferences").map((owner) => textAt(owner, "uid"));
    const isOrphaned = lost.length > 0 && lost.every((uid) => this.#deletion(uid, change) !== undefined);
    return before !== undefined && (isOrphaned || isHousekeeping(change)) ? controllerManager : undefined;
  }

  /** The deletion of the object's owners, namespace, definition or Service. */
  #deletedWith(change: Difference): Trigger | undefined {
    const { ref, before } = change;
    const owners = listAt(before, "metadata", "ownerReferences").map((one) =>
      this.#deletion(textAt(one, "uid"), change),
    );
    if (owners.length > 0 && !owners.includes(undefined)) return owners[0];
    const containers = [
      builtinRef("namespaces", "", ref.namespace),
      builtinRef("customresourcedefinitions.apiextensions.k8s.io", "", resourceName(ref)),
      ...(isResource(ref, "endpoints") ? [builtinRef("services", ref.namespace, ref.name)] : []),
    ];
    return containers.map((one) => this.#deletion(keyOfRef(one), change)).find((one) => one !== undefined);
  }

  #deletion(id: string, { atMs }: Difference): Trigger | undefined {
    const trigger = this.#triggers.get(id);
    return trigger?.isDeletion === true && atMs - trigger.atMs <= deletionReactionMs ? trigger : undefined;
  }

  #surplusOf({ ref, before, atMs }: Difference): Trigger | undefined {
    const trigger = isResource(ref, "pods")
      ? this.#triggers.get(textAt(controllerReference(before), "uid"))
      : undefined;
    return trigger !== undefined && trigger.surplus > 0 && atMs - trigger.atMs <= deletionReactionMs
      ? trigger
      : undefined;
  }

  #set(id: string, trigger: Trigger): void {
    if (id === "") return;
    this.#triggers.delete(id);
    this.#triggers.set(id, trigger);
    const [oldest] = this.#triggers.keys();
    if (this.#triggers.size > recentChangesMax && oldest !== undefined) this.#triggers.delete(oldest);
  }
}

function uidOf(object: JsonObject | undefined): string {
  return textAt(object, "metadata", "uid");
}

function isBinding({ ref, before, after }: Difference): boolean {
  const [had, has] = [before, after].map((pod) => textAt(pod, "spec", "nodeName") !== "");
  return isResource(ref, "pods") && before !== undefined && had === false && has === true;
}

/** Upstream's API server does so just before it removes a pod. */
function shortensGrace({ paths }: Difference): boolean {
  const isGrace = ([, field]: Path): boolean => field === "deletionTimestamp" || field === "deletionGracePeriodSeconds";
  return paths.length > 0 && paths.every(isGrace);
}

/** `open` pods were still to be deleted before the change. */
function surplusAfter({ ref, before, after }: Difference, open: number): number {
  const [had = 0, has = 0] = [before, after].map((one) => numberAt(one, "spec", "replicas"));
  const [old, now] = [before, after].map((one) => fieldAt(one, "spec", "template"));
  const replacesPods = /^(?:statefulsets|daemonsets)\.apps$/.test(resourceName(ref)) && !jsonEqual(old, now);
  const all = numberAt(before, "status", "currentNumberScheduled") ?? had;
  return replacesPods ? all : Math.max(0, open + had - has);
}

function removedFrom({ before, after }: Difference, ...path: readonly string[]) {
  return listAt(before, ...path).filter((old) => !listAt(after, ...path).some((now) => jsonEqual(old, now)));
}

const builtinFinalizer = /^(?:orphan|foregroundDeletion|kubernetes|(?:batch\.)?kubernetes\.io\/.*)$/;

/** Removals that the built-in controllers make all the time. */
function isHousekeeping(change: Difference): boolean {
  const { ref, after, paths } = change;
  if (/^(?:endpoints|endpointslices\.discovery\.k8s\.io)$/.test(resourceName(ref)))
    return ["endpoints", "endpointslice"].some(
      (name) => textAt(after, "metadata", "labels", `${name}.kubernetes.io/managed-by`) !== "",
    );
  const removed = [
    ...[...removedFrom(change, "metadata", "finalizers"), ...removedFrom(change, "spec", "finalizers")].map((name) =>
      builtinFinalizer.test(textAt(name)),
    ),
    ...removedFrom(change, "spec", "taints").map((taint) => textAt(taint, "key").startsWith("node.kubernetes.io/")),
  ];
  const isNothingElse = paths.every(([, field]) => field === "finalizers" || field === "taints");
  return isNothingElse && removed.length > 0 && !removed.includes(false);
}
