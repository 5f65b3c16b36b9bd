// The messages between members. Every message carries the sender's term, except pre-votes and granted pre-vote
// responses, which carry the term the sender would campaign in.
import type { Entry } from "./entry.ts";
import type { MemberId } from "./member-id.ts";

interface Envelope {
  readonly from: MemberId;
  readonly to: MemberId;
  readonly term: number;
}

/** Asks for a vote, or (`pre-vote`) whether one would be granted. Thesis 3.4 and 9.6. */
export interface VoteRequest extends Envelope {
  readonly type: "vote" | "pre-vote";
  readonly lastIndex: number;
  readonly lastTerm: number;
  /** Set for a leadership transfer, to which leader stickiness does not apply. */
  readonly transfer: boolean;
}

export interface VoteResponse extends Envelope {
  readonly type: "vote-response" | "pre-vote-response";
  readonly granted: boolean;
}

/** AppendEntries: the entries after `prevIndex`. Empty when it only probes or advances `commit`. */
export interface Append extends Envelope {
  readonly type: "append";
  readonly prevIndex: number;
  readonly prevTerm: number;
  readonly entries: readonly Entry[];
  readonly commit: number;
}

/** The sender's log matches the leader's up to `index` and is durable. */
export interface AppendAccepted extends Envelope {
  readonly type: "append-accepted";
  readonly index: number;
}

/** `prevIndex` did not match. The logs can match at most up to `hintIndex`, whose term at the sender is `hintTerm`. */
export interface AppendRejected extends Envelope {
  readonly type: "append-rejected";
  readonly prevIndex: number;
  readonly hintIndex: number;
  readonly hintTerm: number;
}

/** Resets the follower's election timer. `round` numbers the quorum rounds that confirm reads. */
export interface Heartbeat extends Envelope {
  readonly type: "heartbeat";
  readonly commit: number;
  readonly round: number;
}

export interface HeartbeatResponse extends Envelope {
  readonly type: "heartbeat-response";
  readonly round: number;
}

/** A follower asks the leader for a read index. `context` is never reused for other reads. */
export interface ReadIndexRequest extends Envelope {
  readonly type: "read-index";
  readonly context: bigint;
}

export interface ReadIndexResponse extends Envelope {
  readonly type: "read-index-response";
  readonly context: bigint;
  readonly index: number;
}

/** A follower forwards a request to transfer leadership to `transferee`. */
export interface TransferRequest extends Envelope {
  readonly type: "transfer";
  readonly transferee: MemberId;
}

/** The leader tells a caught-up follower to campaign at once. Thesis 3.10. */
export interface TimeoutNow extends Envelope {
  readonly type: "timeout-now";
}

/** The response to a leader of an older term. The higher term makes the receiver step down. */
export interface NewerTerm extends Envelope {
  readonly type: "newer-term";
}

export type Message =
  | VoteRequest
  | VoteResponse
  | Append
  | AppendAccepted
  | AppendRejected
  | Heartbeat
  | HeartbeatResponse
  | ReadIndexRequest
  | ReadIndexResponse
  | TransferRequest
  | TimeoutNow
  | NewerTerm;
