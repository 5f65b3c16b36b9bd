// Log replication and the commit rule (paper 5.3, 5.4.2). The leader sends entries optimistically, in parallel with its
// own disk write. A follower acknowledges them only once they are durable. Entries of earlier terms are never committed
// by counting replicas (paper, figure 8).
import { AppError, assert, must } from "@keelson/base";
import { becomeFollower, type Core, others, send, sendWhenDurable } from "./core.ts";
import { type Entry, entryBytes, type Proposal } from "./entry.ts";
import type { MemberId } from "./member-id.ts";
import { appendMessageBytesMax, appendMessageEntriesMax, batchingInflightEntriesMin } from "./limits.ts";
import type { Append, AppendAccepted, AppendRejected, Heartbeat, HeartbeatResponse } from "./messages.ts";
import type { Progress } from "./progress.ts";
import { quorumIndex } from "./quorum.ts";
import { acknowledgeRound, releaseReads } from "./read-index.ts";

const messageLimits = { bytesMax: appendMessageBytesMax, entriesMax: appendMessageEntriesMax };

/** Appends to the leader's log. Entries are sent when effects are taken, so consecutive proposals share a message. */
export function appendOwn(
  core: Core,
  proposal: Proposal | { readonly kind: "noop"; readonly data: Uint8Array },
): number {
  assert(core.role === "leader", "only a leader appends");
  const entry: Entry = { ...proposal, index: core.log.lastIndex + 1, term: core.term };
  core.log.append(entry);
  core.appendedAtTick = core.now;
  core.uncommittedBytes += entryBytes(entry);
  return entry.index;
}

/** Sends each follower the entries that flow control allows, and the current commit index. */
export function replicateToAll(core: Core): void {
  for (const id of others(core)) {
    const progress = must(core.progress.get(id), "progress of a member");
    while (progress.next <= core.log.lastIndex && !progress.paused && !shouldBatch(core, progress)) {
      if (!sendAppend(core, id, progress)) break;
    }
    if (progress.state === "replicate" && progress.sentCommit < core.log.committed) sendAppend(core, id, progress);
  }
}

/** Probes a reconnected follower, which may have restarted, so that it learns the leader before the next heartbeat. */
export function onFollowerReconnected(core: Core, id: MemberId): void {
  const progress = core.progress.get(id);
  if (core.role !== "leader" || progress === undefined || progress.state === "snapshot") return;
  progress.becomeProbe();
  sendAppend(core, id, progress);
}

/**
 * True when the next append should wait for more entries. Under load a message costs both sides more than its entries,
 * and they would wait for the follower's current disk write anyway, so fewer, larger messages are as fast.
 */
function shouldBatch({ log }: Core, { state, match, next }: Progress): boolean {
  if (state !== "replicate") return false;
  const inflight = next - 1 - match;
  return inflight >= batchingInflightEntriesMin && log.lastIndex + 1 - next < inflight;
}

/** Sends one append, or requests a snapshot if the entries are compacted. False when nothing more can be sent. */
function sendAppend(core: Core, to: MemberId, progress: Progress): boolean {
  const prevIndex = progress.next - 1;
  const prevTerm = core.log.termAt(prevIndex);
  if (prevTerm === undefined) {
    progress.becomeSnapshot(core.log.applied);
    core.effects.push({ kind: "send-snapshot", to });
    return false;
  }
  const full = progress.paused;
  const entries = full ? [] : core.log.slice(progress.next, core.log.lastIndex, messageLimits);
  send(core, {
    type: "append",
    from: core.id,
    to,
    term: core.term,
    prevIndex,
    prevTerm,
    entries,
    commit: core.log.committed,
  });
  progress.sentCommit = core.log.committed;
  progress.sent(
    prevIndex + entries.length,
    entries.reduce((sum, entry) => sum + entryBytes(entry), 0),
  );
  return entries.length > 0;
}

/** Follower: appends the entries, or rejects them with a hint of where the logs may match. */
export function onAppend(core: Core, message: Append): void {
  followLeader(core, message.from);
  if (core.installing !== undefined) return; // the log is frozen; the leader will probe again
  const { log } = core;
  const reply = { from: core.id, to: message.from, term: core.term };
  if (message.prevIndex < log.committed) {
    sendWhenDurable(core, { ...reply, type: "append-accepted", index: log.committed });
    return;
  }
  const taken = log.tryAppend({ index: message.prevIndex, term: message.prevTerm }, message.entries);
  if (taken === undefined) {
    const hint = log.lastNotAbove(message.prevIndex, message.prevTerm);
    send(core, {
      ...reply,
      type: "append-rejected",
      prevIndex: message.prevIndex,
      hintIndex: hint.index,
      hintTerm: hint.term,
    });
    return;
  }
  if (taken.truncatedFrom !== undefined) forgetReplaced(core, taken.truncatedFrom);
  log.commitTo(Math.min(message.commit, taken.lastNew));
  sendWhenDurable(core, { ...reply, type: "append-accepted", index: taken.lastNew });
}

/** After a truncation, writes still in flight must not make the entries from `index` on stable. */
function forgetReplaced(core: Core, index: number): void {
  for (const item of core.persisting) item.lastIndex = Math.min(item.lastIndex, index - 1);
}

/** Follower: resets the election timer, advances the commit index and echoes the read round. */
export function onHeartbeat(core: Core, message: Heartbeat): void {
  followLeader(core, message.from);
  if (core.installing === undefined) {
    requireAcknowledged(core, message.commit);
    core.log.commitTo(message.commit);
  }
  send(core, { type: "heartbeat-response", from: core.id, to: message.from, term: core.term, round: message.round });
}

/** Detects lost data: a heartbeat's commit index never exceeds what the receiver has acknowledged as durable. */
function requireAcknowledged(core: Core, commit: number): void {
  const last = core.log.lastIndex;
  if (commit <= last) return;
  const what = `this member has acknowledged entries up to ${commit}, but its log ends at ${last}: its disk lost synced writes`;
  throw new AppError("raft.data-lost", what);
}

function followLeader(core: Core, leader: MemberId): void {
  assert(core.role !== "leader", "one leader per term", { term: core.term, other: leader });
  if (core.role !== "follower" || core.leader !== leader) becomeFollower(core, core.term, leader);
  core.electionElapsed = 0;
  core.successionIn = undefined;
}

/** Leader: a follower made entries durable. */
export function onAccepted(core: Core, message: AppendAccepted): void {
  const progress = markActive(core, message.from);
  if (progress === undefined) return;
  const advanced = progress.accepted(message.index);
  if (progress.state === "probe" && (advanced || progress.match === message.index)) progress.becomeReplicate();
  else if (progress.state === "snapshot" && progress.match >= core.log.firstIndex - 1) progress.becomeProbe();
  if (advanced) advanceCommit(core);
  if (core.transferee === message.from) sendTimeoutNowWhenCaughtUp(core);
}

/** Leader: a follower's log differs at `prevIndex`; probe from where the two may agree. */
export function onRejected(core: Core, message: AppendRejected): void {
  const progress = markActive(core, message.from);
  if (progress === undefined) return;
  const agree = core.log.lastNotAbove(message.hintIndex, message.hintTerm);
  progress.rejected(message.prevIndex, agree.index);
}

/** Leader: a follower is alive. If it is behind, replication resumes, because appends may have been lost. */
export function onHeartbeatResponse(core: Core, message: HeartbeatResponse): void {
  const progress = markActive(core, message.from);
  if (progress === undefined) return;
  progress.probing = false;
  const delivered = progress.state === "snapshot" ? progress.deliveredAtTick : undefined;
  if (delivered !== undefined && core.now - delivered >= core.timing.electionTicks) {
    // The snapshot's acknowledgement may have been lost. A probe after the snapshot index finds out.
    const next = progress.snapshotIndex + 1;
    progress.becomeProbe();
    progress.next = Math.max(progress.next, next);
  }
  if (progress.match < core.log.lastIndex && progress.state !== "snapshot") {
    if (progress.state === "replicate" || progress.next > core.log.lastIndex) sendAppend(core, message.from, progress);
  }
  acknowledgeRound(core, message.from, message.round);
  if (core.transferee === message.from) sendTimeoutNowWhenCaughtUp(core);
}

function markActive(core: Core, from: MemberId): Progress | undefined {
  const progress = core.progress.get(from);
  if (progress !== undefined) progress.activeAtTick = core.now;
  return progress;
}

/** Leader: its own disk write counts like a follower's acknowledgement, also in a single-member cluster. */
export function onOwnStable(core: Core): void {
  const own = core.progress.get(core.id);
  if (own?.accepted(core.log.stable) === true) advanceCommit(core);
}

/** Leader: commits the highest index that a quorum holds, if that entry is of the current term. */
export function advanceCommit(core: Core): void {
  const index = quorumIndex(core.conf, (id) => core.progress.get(id)?.match ?? 0);
  if (index <= core.log.committed || core.log.termAt(index) !== core.term) return;
  const from = core.log.committed + 1;
  core.log.commitTo(index);
  for (const entry of core.log.slice(from, index, { bytesMax: Infinity, entriesMax: Infinity })) {
    core.uncommittedBytes = Math.max(0, core.uncommittedBytes - entryBytes(entry));
  }
  releaseReads(core);
}

/** Leader: tells the transferee to campaign once it has the whole log. */
export function sendTimeoutNowWhenCaughtUp(core: Core): void {
  const to = core.transferee;
  if (to === undefined || core.progress.get(to)?.match !== core.log.lastIndex) return;
  send(core, { type: "timeout-now", from: core.id, to, term: core.term });
}
