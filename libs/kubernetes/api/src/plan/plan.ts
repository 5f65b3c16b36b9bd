// The output of a pure planner: API writes with their preconditions, when to requeue, and the reason. Controllers, the
// scheduler and the kubelet return plans, and the control loop in libs/kubernetes/control executes them.
import type { Prng } from "@keelson/base";
import type { ObjectKey, ObjectLike, ResourceType } from "./resource-type.ts";

export type PatchType = "json" | "merge" | "strategic" | "apply";

/** Which object an Event is about. */
export type EventSubject = {
  readonly apiVersion: string;
  readonly kind: string;
  readonly namespace?: string | undefined;
  readonly name: string;
  readonly uid?: string | undefined;
  readonly resourceVersion?: string | undefined;
  readonly fieldPath?: string | undefined;
};

/** One core/v1 Event to record. Recording is best effort and merged with equal ones. */
export type EventNote = {
  readonly subject: EventSubject;
  readonly type: "Normal" | "Warning";
  readonly reason: string;
  readonly message: string;
};

export type CreateAction = {
  readonly verb: "create";
  readonly type: ResourceType;
  /** Its metadata names the namespace; for a subresource also `name` of the parent. */
  readonly object: ObjectLike;
  readonly subresource?: string | undefined;
  /** Parent of the subresource (`pods/x/binding`). */
  readonly name?: string | undefined;
};

/** Replaces the object; `metadata.resourceVersion` (and uid) of `object` are the precondition. */
export type UpdateAction = {
  readonly verb: "update";
  readonly type: ResourceType;
  readonly object: ObjectLike;
  readonly subresource?: string | undefined;
};

/** Changes fields. Put `metadata.resourceVersion` and `metadata.uid` into the patch where they are preconditions. */
export type PatchAction = {
  readonly verb: "patch";
  readonly type: ResourceType;
  readonly key: ObjectKey;
  readonly patchType: PatchType;
  readonly patch: unknown;
  readonly subresource?: string | undefined;
};

export type DeleteAction = {
  readonly verb: "delete";
  readonly type: ResourceType;
  readonly key: ObjectKey;
  /** Precondition: never delete another object of the same name. */
  readonly uid: string | undefined;
  readonly resourceVersion?: string | undefined;
  readonly propagation?: "Background" | "Foreground" | "Orphan" | undefined;
  readonly gracePeriodSeconds?: number | undefined;
};

/** Deletes what is left of a resource in a namespace. Succeeds only if nothing was left; else the rest of the plan waits. */
export type DeleteCollectionAction = {
  readonly verb: "deleteCollection";
  readonly type: ResourceType;
  readonly namespace: string;
};

/** Another object, as the view showed it. */
type SeenObject = {
  readonly type: ResourceType;
  readonly key: ObjectKey;
  readonly uid: string | undefined;
  readonly isTerminating: boolean;
};

export type Action = (CreateAction | UpdateAction | PatchAction | DeleteAction | DeleteCollectionAction) & {
  /**
   * The object that justifies this write, such as the owner that adopts. Its informer may lag behind that of the written
   * object, so it is read from the API first. If it is no longer as it was seen, the action fails as a conflict.
   */
  readonly dependsOn?: SeenObject | undefined;
  /** Recorded when the action succeeded; `{name}` in the message becomes the written object's name. */
  readonly event?: EventNote | undefined;
  /** Recorded if the API rejected the action; `{error}` in the message becomes the error. */
  readonly failureEvent?: EventNote | undefined;
};

export type Plan = {
  /** Steps run in order, the actions of one step at the same time; after a step with a failure the rest is dropped. */
  readonly steps: readonly (readonly Action[])[];
  /** Written after the steps, whether or not they succeeded. */
  readonly status?: Action | undefined;
  readonly events?: readonly EventNote[] | undefined;
  /** Wall-clock time (`nowMs` plus a delay) at which to plan this key again although nothing changed. */
  readonly wakeAtMs?: number | undefined;
  /**
   * A revision that the whole view must reach before the key is planned again. Idle streams are asked for a progress
   * notification.
   */
  readonly needsRevision?: number | undefined;
  /**
   * API paths to read first, for data that no view holds, such as metrics and discovery. The rest of the plan is then
   * ignored, and the key is planned again immediately with `PlanContext.answers`.
   */
  readonly asks?: readonly string[] | undefined;
  /** What the next plan of this key gets as `PlanContext.memory`; kept while this process leads. */
  readonly memory?: unknown;
  /** A human-readable line with the finding and the resulting action. May be empty. */
  readonly why: string;
  /** The revision to record as the cause of the writes, if it is not the change that queued the key. */
  readonly causeRevision?: number;
};

/** A computation that may pause, so that other work gets a turn. */
export type Yielding<T> = Generator<undefined, T, undefined>;

/** Nothing to do. */
export function idlePlan(why = ""): Plan {
  return { steps: [], why };
}

/** The action that the API rejected in the previous attempt at the same key. */
export type PlanFailure = {
  readonly action: Action;
  /** HTTP status. */
  readonly code: number;
  readonly reason: string;
  readonly message: string;
};

/** The API's response for a path in `Plan.asks`. */
export type ApiAnswer =
  | { readonly ok: true; readonly object: unknown }
  /** `code` is the HTTP status, or 0 if there was no response. */
  | { readonly ok: false; readonly code: number; readonly message: string };

export type PlanContext = {
  /** Wall clock, in milliseconds since the epoch; for timestamps. */
  readonly nowMs: number;
  /** Monotonic clock, comparable with `ObjectView.seenMs`: for grace periods. */
  readonly monoMs: number;
  readonly prng: Prng;
  /** Absent after a success. */
  readonly failure?: PlanFailure | undefined;
  /** A write of the previous attempt got no response, and may still be applied. */
  readonly hasLostWrite?: boolean | undefined;
  /** How often planning this key failed or conflicted in a row. */
  readonly attempt: number;
  /** Responses to the `asks` of earlier plans in this run, by path. */
  readonly answers?: ReadonlyMap<string, ApiAnswer> | undefined;
  /** The `memory` of the last executed plan for this key. */
  readonly memory?: unknown;
};

/** What a planner reads: informers in the running system, plain tables in tests. Objects must not be changed. */
export interface ObjectView {
  get<T extends ObjectLike>(type: ResourceType<T>, key: ObjectKey): T | undefined;
  /** All objects, or those of one namespace, in key order. */
  list<T extends ObjectLike>(type: ResourceType<T>, namespace?: string): readonly T[];
  /** Objects by a declared index, e.g. ("owner", uid) or ("node", nodeName). */
  by<T extends ObjectLike>(type: ResourceType<T>, index: string, value: string): readonly T[];
  /** Highest revision this view holds of a resource (or of all it holds); 0 of a resource that is not served. */
  revision(type?: ResourceType): number;
  /** True when a delete of the object with this uid was seen: proof that it is gone for good. */
  gone(type: ResourceType, uid: string): boolean;
  /** Monotonic time at which the present version of an object arrived here; undefined when it is not there. */
  seenMs(type: ResourceType, key: ObjectKey): number | undefined;
}
