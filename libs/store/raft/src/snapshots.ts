// Snapshots of the state machine, for followers that need compacted entries. The driver transfers the data. This file
// decides whether a follower accepts a snapshot and how replication continues after it. A snapshot never moves a member
// backwards, and the log does not change while one is being installed.
import { must } from "@keelson/base";
import { becomeFollower, type Core, sendWhenDurable } from "./core.ts";
import type { SnapshotMark } from "./entry.ts";
import type { MemberId } from "./member-id.ts";
import { switchToConf } from "./membership.ts";

export interface SnapshotOffer {
  readonly from: MemberId;
  readonly leaderTerm: number;
  readonly mark: SnapshotMark;
}

/** Follower: returns true when the snapshot is accepted. The log is frozen until the install ends. */
export function onSnapshotOffer(core: Core, { from, leaderTerm, mark }: SnapshotOffer): boolean {
  if (leaderTerm < core.term || core.role === "leader") return false;
  const following = core.role === "follower" && leaderTerm === core.term && core.leader === from;
  if (!following) becomeFollower(core, leaderTerm, from);
  core.electionElapsed = 0;
  if (core.installing !== undefined) return false;
  if (core.log.has(mark)) core.log.commitTo(mark.index);
  if (mark.index > core.log.committed) {
    core.installing = mark;
    return true;
  }
  acknowledge(core, from, core.log.committed);
  return false;
}

/** Follower: the snapshot is installed. Writes still in flight do not make any entry of the new log stable. */
export function onSnapshotInstalled(core: Core): void {
  const mark = must(core.installing, "a snapshot was being installed");
  core.installing = undefined;
  core.log.restore(mark);
  for (const item of core.persisting) item.lastIndex = 0;
  core.applying = mark.index;
  core.installed = mark;
  switchToConf(core, mark.conf);
  if (core.leader !== undefined) acknowledge(core, core.leader, mark.index);
}

/** Leader: records whether the snapshot was delivered. */
export function onSnapshotSent(core: Core, to: MemberId, delivered: boolean): void {
  const progress = core.progress.get(to);
  if (progress?.state !== "snapshot") return;
  if (delivered) {
    progress.deliveredAtTick = core.now; // the follower's acknowledgement ends the snapshot state
    return;
  }
  progress.becomeProbe();
  progress.probing = true; // the next heartbeat response triggers a retry
}

/**
 * Leader: the index after which an active follower still needs entries, or infinity when all are caught up. A follower
 * that needs a snapshot anyway only needs the entries after that snapshot. `patienceWith` gives the number of election
 * timeouts for which a silent follower still counts as active. With 0 it does not count at all.
 */
export function wantedAfter(core: Core, patienceWith: (id: MemberId) => number): number {
  let wanted = Number.POSITIVE_INFINITY;
  for (const [id, progress] of core.progress) {
    const patience = patienceWith(id);
    // A snapshot that fills a slow link delays the heartbeats. If the follower is gone, the transfer fails.
    const isReceiving = progress.state === "snapshot" && progress.deliveredAtTick === undefined;
    const isActive = isReceiving || core.now - progress.activeAtTick < patience * core.timing.electionTicks;
    if (id === core.id || patience === 0 || !isActive) continue;
    const has = progress.state === "snapshot" ? progress.snapshotIndex : progress.match;
    if (has + 1 >= core.log.firstIndex && has < core.log.lastIndex) wanted = Math.min(wanted, has);
  }
  return wanted;
}

function acknowledge(core: Core, to: MemberId, index: number): void {
  sendWhenDurable(core, { type: "append-accepted", from: core.id, to, term: core.term, index });
}
