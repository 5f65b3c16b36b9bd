// The states of the capture, and its effects.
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
  | { readonly kind: "missing" | "foreign" | "content" | "behind" | "erased" }
  | { readonly kind: "ahead"; readonly last: number };

/** The steps of a resync that wait for the answer to an effect. */
export type ResyncStep =
  | { readonly kind: "asking" | "replacing" }
  | { readonly kind: "reading"; readonly identity: StreamIdentity; readonly last: number }
  | { readonly kind: "confirming"; readonly problem: StreamProblem };

export type Mode =
  | { readonly kind: "off" }
  | { readonly kind: "waiting"; readonly untilMs: number }
  | (ResyncStep & { readonly request: number; readonly deadline: number })
  | { readonly kind: "filling"; next: number }
  | { readonly kind: "capturing" };
