// The states of the capture, its effects, and what it reads from the store.
import type { RevisionRecord } from "@keelson/wire";
import type { StreamIdentity } from "./stream-identity.ts";

export type CaptureEffect =
  | { readonly kind: "ask-stream"; readonly request: number }
  | { readonly kind: "read-message"; readonly request: number; readonly sequence: number }
  /** Ask a quorum whether this member leads, and wait until everything committed is applied. */
  | { readonly kind: "confirm"; readonly request: number }
  /** Create the stream, after deleting what is there. */
  | { readonly kind: "replace"; readonly request: number; readonly remove: boolean; readonly description: string }
  | { readonly kind: "purge"; readonly sequence: number };

/** Why the stream cannot be continued. */
export type StreamProblem =
  | { readonly kind: "missing" | "foreign" | "content" }
  | { readonly kind: "ahead"; readonly last: number }
  | { readonly kind: "behind" };

export type Mode =
  | { readonly kind: "off" }
  | { readonly kind: "waiting"; readonly untilMs: number }
  | { readonly kind: "asking"; readonly request: number; readonly deadline: number }
  | {
      readonly kind: "reading";
      readonly request: number;
      readonly deadline: number;
      readonly identity: StreamIdentity;
      readonly last: number;
    }
  | {
      readonly kind: "confirming";
      readonly request: number;
      readonly deadline: number;
      readonly problem: StreamProblem;
    }
  | { readonly kind: "replacing"; readonly request: number; readonly deadline: number }
  | { readonly kind: "filling"; next: number }
  | { readonly kind: "capturing" };

/** A store's random ID, and those of the stores that it was restored from. */
export type StoreLineage = { readonly id: string; readonly ancestors: readonly string[] };

export interface CaptureSource {
  readonly clusterId: string;
  lineage?(): StoreLineage;
  appliedRevision(): number;
  compactRevision(): number;
  readRevision(revision: number): RevisionRecord | undefined;
}
