// The two sides of the ledger: the requests that clients sent, and the changes that the cluster's log holds.
import type { JsonObject } from "@keelson/api";

/**
 * What a client may conclude from a response. `accepted` is a 2xx. `refused` is a 4xx, or any response with
 * `Retry-After`, which makes client-go send the request again. Everything else, and no response, is `unknown`.
 */
export type RequestOutcome = "accepted" | "refused" | "unknown";

/** What a request may do to the objects of its resource. */
export type Effect =
  /** It changes one object once. */
  | { readonly kind: "write" }
  /** Like `write`, but it changes nothing if `isSet` holds for the object already. */
  | { readonly kind: "set"; readonly isSet: (object: JsonObject) => boolean }
  /** It deletes one object, which it may mark first. It changes nothing if the object is marked already. */
  | { readonly kind: "delete" }
  /** It deletes the objects that it `selects`, one by one, so an unknown outcome may be a partial one. */
  | { readonly kind: "delete-collection"; readonly selects: (object: JsonObject) => boolean };

/** One write, recorded when it has ended. Times are monotonic. */
export type LedgerRequest = {
  /** The Audit-ID, which the API server stores with each change that the request makes. */
  readonly id: string;
  readonly workload: string;
  /** The method and path, for messages. */
  readonly what: string;
  readonly resource: string;
  readonly effect: Effect;
  readonly outcome: RequestOutcome;
  /** The HTTP status; 0 without one. */
  readonly status: number;
  readonly response: JsonObject;
  /** The newest revision that any client had seen when the request was sent. */
  readonly knownRevision: number;
  readonly sentMs: number;
  readonly endedMs: number;
};

/** One object's change in the log. A revision may have several. */
export type LedgerChange = {
  readonly revision: number;
  readonly resource: string;
  readonly name: string;
  /** The ID of the request that made it; empty if it has none. */
  readonly request: string;
  /** Undefined for a deletion. */
  readonly object: JsonObject | undefined;
};

/** A change with the version that it replaced. */
export type Transition = LedgerChange & { readonly before: JsonObject | undefined };

export type LedgerRule =
  | "lost"
  | "applied-twice"
  | "refused-but-applied"
  | "wrong-response"
  | "wrong-object"
  | "unrequested"
  | "invariant"
  | "no-traffic";

export type LedgerFinding = { readonly rule: LedgerRule; readonly workload: string; readonly message: string };

/** The number of writes with each outcome, and what is wrong. The ledger is clean if there are no findings. */
export type LedgerVerdict = Readonly<Record<RequestOutcome, number>> & {
  readonly changes: number;
  readonly slowestMs: number;
  readonly findings: readonly LedgerFinding[];
};
