// What the history API answers about an erasure, for `keelson forget`.
import type { ObjectRef } from "@keelson/findings/object-ref";
import type { BackupPlace, SafetyCopy } from "@keelson/wire";

/** An object that holds or held one of the erased values. */
export type Copy = {
  /** `deployment/web`. */
  readonly object: string;
  readonly ref: ObjectRef;
  readonly fields: readonly string[];
  /** False if only its earlier versions hold a value. */
  readonly isCurrent: boolean;
};

/** A ReplicaSet or ControllerRevision that exists only so that its workload can be rolled back. */
export type FormerRevision = {
  readonly ref: ObjectRef;
  readonly uid: string;
  readonly resourceVersion: string;
};

/** A place that has not been seen without the erased values. Waiting alone does not help if it `isStuck`. */
export type PendingPlace = { readonly place: string; readonly reason: string; readonly isStuck: boolean };

/** What an erasure covers, and what it leaves. */
export type ErasurePlan = {
  /** `deployment/web`, or a resource such as `secrets`. */
  readonly object: string;
  /** If so, its current version is kept. */
  readonly exists: boolean;
  /** The objects that it controls or controlled, by resource. Their earlier versions are erased too. */
  readonly owned: Readonly<Record<string, number>>;
  /** The number of pods whose logs are erased. */
  readonly pods: number;
  /** Only their deletion makes their contents a part of the past. The client deletes them before it asks for the erasure. */
  readonly formerRevisions: readonly FormerRevision[];
  /** They are removed. */
  readonly safetyCopies: readonly SafetyCopy[];
  /** They may keep the erased versions. */
  readonly backups: readonly BackupPlace[];
  readonly copies: readonly Copy[];
  /** False if a limit ended the search for copies, or the caller may not read everything. */
  readonly isComplete: boolean;
  /** False if a limit ended the search for owned objects. The next erasure continues it. */
  readonly hasAllOwned: boolean;
};

export type ErasureResult = ErasurePlan & {
  /** Ask `POST erasures?revision=` for the places that are still at work. */
  readonly revision: number;
  /** The nodes and log stores that may still have the pods' logs. Only another erasure reaches them. */
  readonly pendingLogs: readonly PendingPlace[];
};
