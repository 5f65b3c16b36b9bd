// The plan of an undo. The API server computes it, and the client carries it out with ordinary writes. Clients of earlier
// releases run these steps too, so a step must be harmless to a client that ignores its optional fields.
import type { JsonObject, JsonValue } from "@keelson/api";
import type { Change, Edit, ObjectRef, Versions } from "@keelson/history";

type Target = {
  /** `deployment/web`. */
  readonly object: string;
  readonly ref: ObjectRef;
  readonly apiVersion: string;
  /** What to show. The values of a Secret are always hidden here. */
  readonly preview: Versions;
  /** Why the step is needed, if the changes that are taken back do not say so. */
  readonly why?: string;
};

/** References to objects that the plan restores, by their former UIDs. */
export type Links = {
  /** Set after all objects exist again, with their new UIDs. */
  readonly owners?: readonly JsonValue[];
  /** The managedFields that the object had with those owners. */
  readonly ownerManagers?: readonly JsonValue[];
  /** Of a PersistentVolume: the claim to bind it to. The step is skipped if that claim was not restored. */
  readonly claimUid?: string;
  /** For those of these objects that exist again already: the present UID, by the former one. */
  readonly successors?: Readonly<Record<string, string>>;
};

export type CreateStep = Target &
  Links & {
    readonly action: "create";
    readonly body: JsonObject;
    /** The same without allocated addresses and ports, to send if `body` is rejected because they are taken. */
    readonly fallback?: JsonObject;
    /** The UID that the object had, by which other steps name it. */
    readonly formerUid: string;
    readonly owners: readonly JsonValue[];
    /** A controller creates this object too. If it was faster, the object is patched instead. */
    readonly mayExist: boolean;
    /** Of a Job: the status to set before it runs. */
    readonly progress?: JsonObject;
  };

export type ManagedEdit = Edit & {
  /** managedFields, which `before` and `after` leave out. */
  readonly managers?: { readonly before: readonly JsonValue[]; readonly after: readonly JsonValue[] };
};

/** The edits are reverted in the version that is current when the step runs, if it still has this UID. */
export type UpdateStep = Target &
  Links & {
    readonly action: "update";
    readonly edits: readonly ManagedEdit[];
    readonly uid?: string;
    /** Of a volume that the step binds and leaves retained: the policy to give it once it is Bound. */
    readonly reclaimPolicy?: string;
    /** Set if the edits change an immutable field. A client that ignores it fails in its dry run, and changes nothing. */
    readonly replacement?: Replacement;
    /** Of a Job that an interrupted undo has left suspended: the status to set before it runs. */
    readonly progress?: JsonObject;
  };

/** An object is deleted, and created again when it is gone. */
export type Replacement = { readonly propagationPolicy: "Background" | "Orphan"; readonly creation: CreateStep };

export type DeleteStep = Target & { readonly action: "delete"; readonly uid: string };

export type UndoStep = CreateStep | UpdateStep | DeleteStep;

export type Remark = { readonly object: string; readonly message: string };

/** docs/history/undo.md and this package's README describe each. */
export type NoteType =
  | "adopted"
  | "already-back"
  | "data-gone"
  | "earlier-object"
  | "ephemeral-data"
  | "exists-again"
  | "finished"
  | "gitops"
  | "hook"
  | "incomplete"
  | "job-resumes"
  | "left-behind"
  | "left-to-controller"
  | "may-change-back"
  | "no-owner"
  | "orphans"
  | "outside-state"
  | "replaced"
  | "restart"
  | "run-again";

export type Note = Remark & { readonly type: NoteType; readonly ref: ObjectRef };

export type Conflict = Remark & {
  readonly ref: ObjectRef;
  /** The plan has a step for the object, which would overwrite the later change. */
  readonly isForceable: boolean;
};

/** The `data` of a volume, an `object` that goes with a deleted one, or something that is `unknown` to the history. */
export type Loss = Remark & { readonly type: "data" | "object" | "unknown"; readonly ref: ObjectRef };

export type UndoPlan = {
  /** Recorded as the reason of each write: `undo of 412`. */
  readonly reason: string;
  /** What is taken back; empty for a return to an earlier time. */
  readonly changes: readonly Change[];
  /** In the order in which to run them. */
  readonly steps: readonly UndoStep[];
  readonly conflicts: readonly Conflict[];
  /** What does not come back, or will not stay. */
  readonly notes: readonly Note[];
  /** What the steps destroy, directly or through controllers. */
  readonly destroys: readonly Loss[];
};

export type PlanOptions = {
  /** The client asks its user before it destroys anything. Otherwise a plan that destroys something has no steps. */
  readonly mayDeleteData?: boolean;
};
