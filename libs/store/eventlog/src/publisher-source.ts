// What the publisher and its capture read from the store.
import type { RevisionRecord } from "@keelson/wire";

/** A revision to publish. */
export interface PublishedRevision extends RevisionRecord {
  /** Set in place of the events where they are too many to read, or a value is damaged. Every key that they change lies between two of these. */
  readonly outerKeys?: readonly Uint8Array[];
}

/** All reads are synchronous, and of the applied state. */
export interface PublisherSource {
  /** Store cluster id as 16 lower-case hex digits. */
  readonly clusterId: string;
  /** The store's random ID, and those of the stores that it was restored from. Nothing is published while it is empty. */
  lineage?(): { readonly id: string; readonly ancestors: readonly string[] };
  /** Highest applied revision, 1 in an empty store. */
  appliedRevision(): number;
  /** 0 if never compacted. Revisions ≥ this one (and ≥ 2) are readable. */
  compactRevision(): number;
  /** Last revision ≤ appliedRevision() that touched a resource, for every resource ever touched. Copied by the caller. */
  heads(): ReadonlyMap<string, number>;
  /** With `prev` filled in. Undefined when compacted or not yet applied. */
  readRevision(revision: number): PublishedRevision | undefined;
}
