// The plan of an undo. The API server computes it, and the client carries it out with ordinary writes.
import type { JsonObject, JsonValue } from "@keelson/api";
import type { Change } from "../change.ts";
import type { Edit } from "../diff/revert.ts";
import type { ObjectRef } from "../object-ref.ts";
import type { Versions } from "../presentation.ts";

type Target = {
  /** `deployment/web`. */
  readonly object: string;
  readonly ref: ObjectRef;
  readonly apiVersion: string;
  /** What to show. The values of a Secret are always hidden here. */
  readonly preview: Versions;
};

export type CreateStep = Target & {
  readonly action: "create";
  readonly body: JsonObject;
  /** The same without allocated addresses and ports, to send if `body` is rejected because they are taken. */
  readonly fallback?: JsonObject;
  /** The UID that the object had, by which other steps name it as an owner. */
  readonly formerUid: string;
  /** Set after all objects exist again, with their new UIDs. */
  readonly owners: readonly JsonValue[];
  /** A controller creates this object too. If it was faster, the object is patched instead. */
  readonly mayExist: boolean;
};

/** The edits are reverted in the version that is current when the step runs. */
export type UpdateStep = Target & { readonly action: "update"; readonly edits: readonly Edit[] };

export type DeleteStep = Target & { readonly action: "delete"; readonly uid: string };

export type UndoStep = CreateStep | UpdateStep | DeleteStep;

export type Remark = { readonly object: string; readonly message: string };

export type Conflict = Remark & {
  /** The plan has a step for the object, which would overwrite the later change. */
  readonly isForceable: boolean;
};

export type UndoPlan = {
  /** Recorded as the reason of each write: `undo of 412`. */
  readonly reason: string;
  /** What is taken back; empty for a return to an earlier time. */
  readonly changes: readonly Change[];
  /** In the order in which to run them. */
  readonly steps: readonly UndoStep[];
  readonly conflicts: readonly Conflict[];
  /** What does not come back, or will not stay. */
  readonly notes: readonly Remark[];
};
