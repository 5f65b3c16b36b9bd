// The transport between members. A frame is a batch of peer messages. It arrives whole or not at all, and in order
// within one connection. Frames may be lost or delayed; Raft's safety does not depend on their timing.
import type { Message } from "@keelson/raft";
import type { LatencyReport } from "./link-latencies.ts";
import type { Member, MemberId } from "./member.ts";
import type { LogMark } from "./membership.ts";
import type { ForwardedProposal, ProposalAnswer } from "./proposals.ts";
import type { SnapshotHeader } from "./snapshot-header.ts";

/** Everything that travels between two members besides snapshots. */
export type PeerMessage =
  | {
      readonly kind: "raft";
      readonly message: Message;
      /** With an acknowledgement of entries: no client waits for this follower's next ones (follower-batches.ts). */
      readonly acceptsBatches?: boolean;
    }
  | {
      readonly kind: "proposals";
      readonly bootId: bigint;
      /** The leader accepts them only in this term. */
      readonly term: number;
      /** All of the sender's proposals below this sequence have an outcome. */
      readonly lowest: number;
      readonly proposals: readonly ForwardedProposal[];
    }
  | {
      readonly kind: "proposal-answers";
      readonly bootId: bigint;
      /** The term that the proposals were sent for. An answer for another term is ignored. */
      readonly term: number;
      readonly answers: readonly ProposalAnswer[];
    };

/** Where a peer can be reached. */
export interface PeerAddress {
  readonly id: MemberId;
  /** The member's name; empty or absent while it is unknown. */
  readonly name?: string;
  /** `http(s)://host:port` as in the membership. */
  readonly urls: readonly string[];
}

export function peerAddress({ id, name, peerUrls }: Member): PeerAddress {
  return { id, name, urls: peerUrls };
}

/** What a member says about itself in a handshake, besides who it is. */
export interface PeerTraits {
  /** Whether the member is configured to hand over leadership. Default false. */
  readonly avoidsLeadership?: boolean;
  /** The mount points of its directories. Default: none. */
  readonly mountPoints?: readonly string[];
}

/** The identity of this process, sent to every peer in the handshake. */
export interface PeerIdentity extends PeerTraits {
  readonly clusterId: bigint;
  readonly memberId: MemberId;
  /** Random per process start: a different one on reconnect proves that the peer died. */
  readonly bootId: bigint;
  /** The id of this member's data directory; 0 when unknown. */
  readonly incarnation: bigint;
}

/** A member's response to `Describe`. */
export interface PeerDescription {
  /** `confIndex` is the member's applied index. */
  readonly mark: LogMark;
  /** The peers whose incarnations it has recorded. */
  readonly met: readonly MetPeer[];
}

/** A member and the incarnation that its data directory had at first contact. */
export interface MetPeer {
  readonly id: MemberId;
  readonly incarnation: bigint;
  /** Those of its last handshake. */
  readonly mountPoints: readonly string[];
}

/** Why a peer rejects a member: it has recorded another data directory, or a later state of the same one. */
export type Rejection = "other-directory" | "older-copy";

/** The transport's callbacks. None of them may throw. */
/** Names a hash that members compare: that of the changes up to a revision, or that of the contents at an entry of the log. */
export type HashPoint =
  | { readonly revision: number; readonly index?: undefined }
  | { readonly index: number; readonly revision?: undefined };

export interface PeerHandler {
  /** A peer's handshake. Returns false when its incarnation is not the recorded one; the peer is then rejected. */
  onGreeting(from: MemberId, incarnation: bigint, traits: PeerTraits): Promise<boolean>;
  /** Where this member's log ends, for its own handshakes. */
  readonly lastIndex?: (() => number) | undefined;
  /** Whether the peer has reported an applied index beyond `lastIndex`. It is then rejected. */
  isOlderCopy?(peer: MemberId, lastIndex: number): boolean;
  /** A peer's `reportApplied`. */
  onApplied?(peer: MemberId, index: number): void;
  /** A peer's `reportLatency`. */
  onLatency?(peer: MemberId, report: LatencyReport): void;
  /** Checks the incarnation in a peer's handshake response, without recording it. */
  isKnownAs(peer: MemberId, incarnation: bigint): boolean;
  /** A peer has rejected this member's handshake. */
  onDisowned(by: MemberId, why: Rejection): void;
  onMessages(from: MemberId, messages: readonly PeerMessage[]): void;
  /** A connection to the peer is established. Earlier messages may have been lost. */
  onConnected(peer: MemberId): void;
  /** The peer's process exited: its port refuses connections, or it reconnected with a new boot id. */
  onGone(peer: MemberId): void;
  /** The membership as of this member's applied index. */
  onDescribe(): PeerDescription;
  /** A hash of the state; undefined when unavailable. */
  onStateHash(point: HashPoint): number | undefined;
  /** A leader is about to take a snapshot for this member. Resolves with the state machine's `snapshotRequest`. */
  onPrepareSnapshot?(): Promise<Uint8Array> | undefined;
  /** A snapshot is being received. Resolves when it was installed or declined. */
  onSnapshot(from: MemberId, header: SnapshotHeader, chunks: AsyncIterable<Uint8Array>): Promise<void>;
}

export interface PeerTransport {
  /** Listens and starts to connect to the peers given by `setPeers`. */
  start(identity: PeerIdentity, handler: PeerHandler): Promise<void>;
  /** Sets the other members and this member's own URLs. Closes connections to members that are no longer listed. */
  setPeers(peers: readonly PeerAddress[], ownUrls: readonly string[]): void;
  /** Queues one frame. Returns false when it was dropped (not connected, or the queue is full). */
  send(to: MemberId, messages: readonly PeerMessage[]): boolean;
  /** Tells the connected peers this member's applied index, unless they know it. */
  reportApplied?(index: number): void;
  /** Sends a report behind the frames so far, or drops it like a frame. */
  reportLatency?(to: MemberId, report: LatencyReport): void;
  /** Whether a connection to the peer is established. Absent when the transport cannot tell. */
  reaches?(peer: MemberId): boolean;
  /** Replaces each established connection on which the peer does not respond within `timeoutMs`. */
  checkConnections?(timeoutMs: number): void;
  /** Announces a snapshot. Resolves with the peer's `snapshotRequest`, which is empty if it has none. */
  prepareSnapshot?(to: MemberId): Promise<Uint8Array> | undefined;
  /** Streams a snapshot. Resolves when the peer has installed it or declined it as stale. */
  sendSnapshot(to: MemberId, header: SnapshotHeader, chunks: AsyncIterable<Uint8Array>): Promise<void>;
  /** Asks a peer for the membership, over a separate connection. */
  describe(peer: PeerAddress): Promise<PeerDescription>;
  /** Asks a peer for a hash of its state. */
  stateHash(peer: PeerAddress, point: HashPoint): Promise<number | undefined>;
  stop(): Promise<void>;
}
