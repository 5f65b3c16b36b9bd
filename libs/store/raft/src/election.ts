// Leader election: randomized timeouts, PreVote (thesis 9.6), CheckQuorum and leader stickiness (thesis 4.2.3, 6.2),
// and leadership transfer (thesis 3.10). It adds fast failover ("succession"): when the leader's process is known to be
// dead, the other voters campaign in id order, a few milliseconds apart, without waiting for the election timeout.
import { emptyBytes } from "@keelson/base";
import { isVoter } from "./conf-change.ts";
import {
  becomeFollower,
  type Core,
  others,
  promotable,
  quorumActive,
  reconcileProgress,
  resetElectionTimer,
  send,
  sendWhenDurable,
  stepDown,
} from "./core.ts";
import type { Entry } from "./entry.ts";
import { idleAfterTicks, idleHeartbeatsMin } from "./limits.ts";
import type { MemberId } from "./member-id.ts";
import type { VoteRequest, VoteResponse } from "./messages.ts";
import { Progress } from "./progress.ts";
import { voteResult } from "./quorum.ts";
import { appendOwn } from "./replication.ts";
import { broadcastHeartbeat } from "./read-index.ts";

/** Advances a follower or candidate by one tick. */
export function tickElection(core: Core): void {
  core.electionElapsed++;
  if (!promotable(core)) {
    // A non-voter that gets no heartbeats may have been removed. Forgetting the leader makes its driver check.
    if (core.installing === undefined && pastElectionTimeout(core)) core.leader = undefined;
    return;
  }
  if (core.successionIn !== undefined) {
    if (core.successionIn > 0) core.successionIn--;
    else if (core.role === "follower") campaign(core, "pre-vote");
    else if (core.role === "pre-candidate") requestVotes(core, "pre-vote"); // the others may not know yet
  }
  if (pastElectionTimeout(core)) {
    core.successionIn = undefined;
    campaign(core, "pre-vote");
  } else if (core.patience > 1 && core.role !== "follower" && core.electionElapsed % core.timing.electionTicks === 0) {
    requestVotes(core, core.role === "candidate" ? "vote" : "pre-vote"); // a lost request must not cost a long timeout
  }
}

/** True when the election timeout, scaled by `patience`, has elapsed without contact from a leader. */
function pastElectionTimeout(core: Core): boolean {
  return core.electionElapsed >= core.electionTimeout * core.patience;
}

/** Advances the leader by one tick: sends heartbeats, and steps down without an active quorum (CheckQuorum). */
export function tickLeader(core: Core): void {
  core.heartbeatElapsed++;
  if (!quorumActive(core, undefined, Math.max(core.timing.checkQuorumTimeouts ?? 1, core.patience))) {
    stepDown(core);
    return;
  }
  if (core.transferee !== undefined) {
    core.transferElapsed++;
    if (core.transferElapsed >= core.timing.electionTicks * core.patience) core.transferee = undefined;
  }
  if (core.heartbeatElapsed >= heartbeatTicks(core)) broadcastHeartbeat(core);
}

/** The heartbeat interval. An idle leader uses a longer one, because each heartbeat wakes every member twice. */
function heartbeatTicks({ appendedAtTick, id, log, now, patience, progress, timing }: Core): number {
  const idle = patience === 1 && now - appendedAtTick >= idleAfterTicks;
  if (!idle || [...progress].some(([peer, { match }]) => peer !== id && match < log.lastIndex))
    return timing.heartbeatTicks;
  const idleInterval = Math.min(2 * timing.heartbeatTicks, Math.floor(timing.electionTicks / idleHeartbeatsMin));
  return Math.max(timing.heartbeatTicks, idleInterval);
}

/** Ticks until the next timer is due, provided that no input arrives. */
export function quietTicks(core: Core): number {
  const { electionElapsed, heartbeatElapsed, leader, patience, role, successionIn, transferee } = core;
  if (role === "leader") return transferee === undefined ? Math.max(1, heartbeatTicks(core) - heartbeatElapsed) : 1;
  if (role !== "follower" || leader === undefined || successionIn !== undefined) return 1;
  return Math.max(1, Math.ceil(core.electionTimeout * patience) - electionElapsed);
}

/** Handles the known exit of the process of `id`. A follower reacts only if that was its leader. */
export function onPeerGone(core: Core, id: MemberId): void {
  core.progress.get(id)?.becomeProbe();
  if (core.role === "leader" || core.leader !== id) return;
  core.leader = undefined;
  const rank = core.conf.voters.filter((voter) => voter !== id && voter < core.id).length;
  core.successionIn = rank * core.timing.successionTicks;
  if (core.successionIn === 0 && promotable(core)) campaign(core, "pre-vote");
}

/** Starts a pre-vote or an election. A won pre-vote leads to an election; a leadership transfer skips the pre-vote. */
export function campaign(core: Core, kind: "pre-vote" | "vote" | "transfer"): void {
  if (hasUnappliedConfChange(core)) return; // the next tick retries
  core.leader = undefined;
  core.votes.clear();
  resetElectionTimer(core);
  if (kind === "pre-vote") {
    core.role = "pre-candidate";
    core.votes.set(core.id, true);
  } else {
    core.role = "candidate";
    core.term++;
    core.vote = core.id;
    core.successionIn = undefined;
    sendWhenDurable(core, { type: "vote-response", from: core.id, to: core.id, term: core.term, granted: true });
  }
  requestVotes(core, kind);
  countVotes(core);
}

/**
 * True while a committed membership change is not applied locally, for example after a restart. Campaigning is unsafe
 * then, because a quorum of the old configuration may not overlap a quorum of the current one.
 */
function hasUnappliedConfChange({ log }: Core): boolean {
  return log.someBetween(log.applied + 1, log.committed, changesConf);
}

function changesConf(entry: Entry): boolean {
  return entry.kind === "membership" && entry.change.mode !== "data-only";
}

function requestVotes(core: Core, kind: "pre-vote" | "vote" | "transfer"): void {
  for (const to of others(core)) {
    if (!isVoter(core.conf, to)) continue;
    const request: VoteRequest = {
      type: kind === "pre-vote" ? "pre-vote" : "vote",
      from: core.id,
      to,
      term: kind === "pre-vote" ? core.term + 1 : core.term,
      lastIndex: core.log.lastIndex,
      lastTerm: core.log.lastTerm,
      transfer: kind === "transfer",
    };
    if (kind === "pre-vote") send(core, request);
    else sendWhenDurable(core, request);
  }
}

/** Leader stickiness: true while this member has a live leader, and therefore ignores vote requests. */
export function hasLiveLeader(core: Core): boolean {
  if (core.role === "leader") return true;
  return core.leader !== undefined && core.electionElapsed < core.timing.electionTicks;
}

/** Grants or rejects a vote. The same candidate is granted it again, because the first response may have been lost. */
export function onVoteRequest(core: Core, request: VoteRequest): void {
  const canVote =
    core.vote === request.from ||
    (core.vote === undefined && core.leader === undefined) ||
    (request.type === "pre-vote" && request.term > core.term);
  const granted = canVote && core.log.isUpToDate({ index: request.lastIndex, term: request.lastTerm });
  const reply = { from: core.id, to: request.from, granted };
  if (request.type === "pre-vote") {
    send(core, { ...reply, type: "pre-vote-response", term: granted ? request.term : core.term });
    if (granted) withdrawFor(core, request.from);
    else takeTurnOfRejected(core);
    return;
  }
  if (granted) {
    core.vote = request.from;
    core.successionIn = undefined;
    resetElectionTimer(core);
  }
  sendWhenDurable(core, { ...reply, type: "vote-response", term: core.term });
}

/**
 * Two members whose pre-votes cross would both win them, split the vote, and wait for another timeout. So the one with
 * the higher id withdraws. It does so once per term, because the other may be unable to reach a quorum.
 */
function withdrawFor(core: Core, rival: MemberId): void {
  if (core.role !== "pre-candidate" || rival > core.id || core.withdrewInTerm === core.term) return;
  core.withdrewInTerm = core.term;
  becomeFollower(core, core.term, undefined);
}

/** In a fast failover, a member does not wait for an earlier one that it has just refused its pre-vote. */
function takeTurnOfRejected(core: Core): void {
  if (core.role !== "follower" || (core.successionIn ?? 0) === 0 || !promotable(core)) return;
  core.successionIn = 0;
  campaign(core, "pre-vote");
}

export function onVoteResponse(core: Core, response: VoteResponse): void {
  const expected = response.type === "pre-vote-response" ? "pre-candidate" : "candidate";
  if (core.role !== expected) return;
  if (response.granted && response.term !== (expected === "candidate" ? core.term : core.term + 1)) return;
  if (!core.votes.has(response.from)) core.votes.set(response.from, response.granted);
  countVotes(core);
}

function countVotes(core: Core): void {
  switch (voteResult(core.conf, core.votes)) {
    case "won":
      if (core.role === "pre-candidate") campaign(core, "vote");
      else becomeLeader(core);
      return;
    case "lost":
      becomeFollower(core, core.term, undefined);
      return;
    case "pending":
      return;
  }
}

/** Becomes the leader and appends a no-op entry, the first entry to commit in the new term. */
function becomeLeader(core: Core): void {
  core.role = "leader";
  core.leader = core.id;
  core.votes.clear();
  core.successionIn = undefined;
  core.transferee = undefined;
  core.uncommittedBytes = 0;
  core.progress.clear();
  reconcileProgress(core);
  const own = new Progress(core.log.lastIndex + 1, core.now);
  own.becomeReplicate();
  own.accepted(core.log.stable);
  core.progress.set(core.id, own);
  core.pendingConfIndex = core.log.lastIndex; // the tail may hold an earlier leader's change
  core.heartbeatElapsed = 0;
  appendOwn(core, { kind: "noop", data: emptyBytes });
}
