// Copies the store's log to a location, one segment at a time. It keeps nothing that it cannot find again at the
// location, so it may be killed at any moment, and any number of shippers may run at once.
import type { ArchivedRevision } from "@keelson/archive";
import { AppError, assert, byteString } from "@keelson/base";
import { holdsPrefix, type mvccpb, secretsPrefix, type storepb } from "@keelson/wire";
import { askStore, confirmedBy, pastIn } from "./continuity.ts";
import type { SegmentProof } from "./headers.ts";
import { clockJumpMs, heartbeatDelayMs, lookAroundMs, readBytesMax, standbyPatienceMs } from "./limits.ts";
import { type KnownTimeline, progressOf, storeIdOf } from "./lineage.ts";
import { MetaWriter, type MetaWriterOptions } from "./meta-writer.ts";
import { afterNamesOf, namePrefix, type TimelineId, timelineKey, withFile } from "./names.ts";
import { encodePart } from "./parts.ts";
import { type Position, resume, type Resumption } from "./resume.ts";
import { type RevisionTime, ObservedTimes } from "./observed-times.ts";
import { Standby } from "./standby.ts";
import { isStray } from "./timelines.ts";

export type ShipperOptions = MetaWriterOptions & {
  /** Seven random hexadecimal digits. */
  readonly id: string;
  /** Set where every member of the store has a shipper that reads from it alone, and all write to one location. */
  readonly mayStandBy: boolean;
  /** Set where each request to the location is paid for. */
  readonly delaysHeartbeats: boolean;
  /** The operator has said that this store replaces those whose backups are at the location now. */
  readonly isTakeover?: boolean | undefined;
  /** The backup was begun at this location before, so it is worth a notice if it is empty. */
  readonly expectsFiles?: boolean | undefined;
  /** Reports what an operator should know, such as a gap. */
  readonly onNotice: (text: string) => void;
};

const heartbeatPrefixes = [
  "/registry/leases/kube-node-lease/",
  "/registry/leases/kube-system/",
  "/registry/masterleases/",
];

/** Why a timeline cannot go on, for the notice. */
const reasonsToLeave = {
  other: "the store no longer has the revisions that it holds, as after a disk was put back to an earlier copy",
  unknown: "the store has compacted its last revision, so nothing proves that the store has the same past",
  forked: "a copy of the store writes to it too",
} as const;

export class Shipper {
  readonly metas: MetaWriter;
  readonly #options: ShipperOptions;
  readonly #standby: Standby | undefined;
  readonly #times = new ObservedTimes();
  #position: Position | undefined;
  #isLeader = false;
  #shippedAtMs = -Infinity;
  #completeAtMs: number;
  /** Until it has written its first meta file. A store that loses its data after that must not take over again. */
  #isTakeover: boolean;
  #expectsFiles: boolean;
  #forked: TimelineId | undefined;
  /** The last timeline that is known to be at the location, and when the shipper last looked for a later one. */
  #lookedAround: { readonly last: TimelineId; readonly atMs: number } | undefined;
  /** The later timelines that were at the location when the shipper resumed, from `laterTimelines`. */
  #laterAtResume = "";
  /** Since when a standby has seen a timeline end at this revision, without being able to continue it. */
  #waiting: { readonly revision: number; readonly sinceMs: number } | undefined;
  /** Whether a restore can reach the position. */
  hasBase = false;
  isStandingBy = false;

  constructor(options: ShipperOptions) {
    this.#options = options;
    this.metas = new MetaWriter(options);
    this.#standby = options.mayStandBy ? new Standby(options.repository) : undefined;
    this.#completeAtMs = options.clock.monoMs();
    this.#isTakeover = options.isTakeover === true;
    this.#expectsFiles = options.expectsFiles === true;
  }

  /** Undefined until the location has been read, and while another shipper does the work. */
  get position(): Position | undefined {
    return this.#position;
  }

  /** The last revision that is known to be at the location. */
  get revision(): number {
    return this.#position?.revision ?? this.#standby?.revision ?? 0;
  }

  /** The time since a restore could last have reached the store's newest revision. */
  get lagMs(): number {
    const completeAtMs = Math.max(this.#completeAtMs, this.#standby?.completeAtMs ?? -Infinity);
    return Math.round(this.#options.clock.monoMs() - completeAtMs);
  }

  /**
   * This shipper's part of a file name. It begins with 0 beside the store's leader and with 1 elsewhere, and a standby
   * stands down for a shipper whose value is lower.
   */
  get writer(): string {
    return `${this.#isLeader ? 0 : 1}${this.#options.id}`;
  }

  /** Makes the next step read the location again. */
  forgetPosition(): void {
    this.#position = undefined;
  }

  /** Makes the next step begin a new timeline, because another store writes to this one. */
  leaveFork(timeline: TimelineId): void {
    this.#forked = timeline;
    this.forgetPosition();
  }

  /**
   * Takes the timelines of a full listing. When a later timeline is removed, a new one can reuse its number, and
   * `#lookAround` would skip that one. So after any change, it searches from the shipper's own timeline again.
   */
  noteTimelines(timelines: readonly KnownTimeline[]): void {
    const position = this.#position;
    if (position === undefined || this.#lookedAround === undefined) return;
    if (laterTimelines(timelines, position) !== this.#laterAtResume)
      this.#lookedAround = { ...this.#lookedAround, last: position };
  }

  /**
   * Ships what the store has beyond the position, and resolves with whether more is waiting. With `isLast`, heartbeats
   * are not delayed, and a meta file records how long the backup was current. Calls must not overlap. After a rejection
   * the next step goes on.
   */
  async step({ isLast = false } = {}): Promise<boolean> {
    const { log, clock } = this.#options;
    const known = this.#position;
    const askedAtMs = clock.monoMs();
    const answer = await log.read({
      after: known?.revision ?? 0,
      bytesMax: known === undefined ? 0 : readBytesMax,
      progress: { revision: this.revision, lagMs: this.lagMs, isOff: false },
    });
    const wallMs = Math.floor(clock.wallMs());
    const { currentRevision: revision, hasLeader } = answer;
    const jump = this.#times.saw({ revision, wallMs, monoMs: clock.monoMs(), hasLeader });
    this.#isLeader = answer.isLeader;
    const isNeeded = (await this.#standby?.isNeeded(answer, this.writer, askedAtMs)) ?? true;
    this.isStandingBy = !isNeeded;
    if (this.isStandingBy) {
      this.forgetPosition();
      return false;
    }
    if (jump !== undefined) this.metas.noteJump(jump);
    if (known === undefined) {
      await this.#resume(answer);
      return true;
    }
    if (answer.isCompacted || pastIn(answer, known) !== "same") {
      await this.#recheck(known, answer);
      return true;
    }
    let position = this.#advance(known, confirmedBy(answer, known));
    // No segment may precede the meta file that states the jump of its clock, or has the key of its Secrets.
    const hasSecrets = answer.revisions.some(({ events }) =>
      events.some((event) => keyOf(event).startsWith(secretsPrefix)),
    );
    if (this.metas.hasUnwrittenJump || (hasSecrets && (await this.metas.hasNewKeys()))) {
      await this.#writeMeta(position, Math.min(position.timeMs, wallMs));
      this.metas.markStale();
    }
    const isCaughtUp = position.revision + answer.revisions.length >= answer.currentRevision;
    if (answer.revisions.length > 0 && (isLast || !isCaughtUp || !this.#mayWait(answer)))
      position = this.#advance(position, await this.#ship(position, answer));
    if (!isCaughtUp) return true;
    // A member without a leader may be cut off from later revisions.
    if (!hasLeader) return false;
    if (isLast || (await this.metas.isDue(answer))) await this.#writeMeta(position, wallMs);
    if (this.hasBase) this.#completeAtMs = askedAtMs;
    return !isLast && this.#lookAround();
  }

  /** Maintenance may have dropped the position while a step waited, and the step must not bring it back. */
  #advance(from: Position, to: Position): Position {
    if (this.#position === from) this.#position = to;
    return to;
  }

  /** The member that answered may only be behind the others, or not be the one whose run the position names. */
  async #recheck(position: Position, answer: storepb.ReadLogResponse): Promise<void> {
    const { past, known } = await askStore(this.#options.log, position);
    if (past !== "same" || answer.isCompacted) this.forgetPosition();
    else this.#advance(position, { ...position, ...known });
  }

  async #resume(member: storepb.ReadLogResponse): Promise<void> {
    const { repository, log, clock } = this.#options;
    const resumption = await resume(repository, log, { isTakeover: this.#isTakeover, forked: this.#forked });
    const { hasBase, gapAfter, found } = resumption;
    this.#leaveToLeader(resumption, member);
    const wallMs = Math.floor(clock.wallMs());
    const isNewStart = resumption.position.timeMs === 0;
    const position = isNewStart ? { ...resumption.position, timeMs: wallMs } : resumption.position;
    const hasSeenJump = this.metas.hasUnwrittenJump;
    this.metas.restart(resumption);
    if (isNewStart) {
      this.#times.restart(wallMs);
      // No segment may follow a gap or begin a timeline before the meta file that says so.
      await this.#writeMeta(position, wallMs, gapAfter);
    } else {
      this.#times.resumed(position.revision, position.timeMs);
      const hasGoneBack = wallMs < position.timeMs - clockJumpMs && !hasSeenJump;
      if (hasGoneBack) this.metas.noteJump({ revision: position.revision, fromMs: position.timeMs, toMs: wallMs });
    }
    this.#announce(resumption);
    const last = found.findLast(({ timeline }) => timeline >= position.timeline) ?? position;
    this.#lookedAround = { last, atMs: clock.monoMs() };
    this.#laterAtResume = laterTimelines(found, position);
    this.#expectsFiles = true;
    this.#forked = undefined;
    this.#position = position;
    this.hasBase = hasBase;
  }

  /**
   * After a long outage of the location, only the shipper that was at work can prove that the timeline goes on. A standby
   * that began the next one at once would split the backup for nothing.
   */
  #leaveToLeader({ left }: Resumption, member: storepb.ReadLogResponse): void {
    const { mayStandBy, clock } = this.#options;
    if (!mayStandBy || left?.past !== "unknown" || member.isLeader || !member.hasLeader) return;
    const { revision } = progressOf(left.timeline);
    if (this.#waiting?.revision !== revision) this.#waiting = { revision, sinceMs: clock.monoMs() };
    if (clock.monoMs() - this.#waiting.sinceMs < standbyPatienceMs)
      throw new AppError("backup.no-store", "the machine with the store's leader is catching up");
  }

  #announce({ position, gapAfter, left, found }: Resumption): void {
    const { repository, onNotice } = this.#options;
    const subject = `the continuous backup in ${repository.storage.locate("")}`;
    if (found.length === 0 && this.#expectsFiles)
      onNotice(`${subject} was gone: its files were deleted, or its disk is not mounted; it begins again`);
    if (left !== undefined)
      onNotice(
        `${subject} goes on in timeline ${position.timeline}, since timeline ${left.timeline.timeline} cannot be continued: ${reasonsToLeave[left.past]}`,
      );
    if (gapAfter !== undefined)
      onNotice(
        `the continuous backup lacks revisions ${gapAfter + 1} to ${position.revision}, which the store compacted before they could be copied; it goes on from a new base snapshot`,
      );
  }

  /**
   * Resumes when a later timeline appears, and resolves with whether one has. If that one is this store's, the shipper moves
   * to it. If it is a copy's, the meta file written at resuming shows that this timeline was not replaced, even if the store
   * is idle.
   */
  async #lookAround(): Promise<boolean> {
    const { repository, clock, delaysHeartbeats } = this.#options;
    const looked = this.#lookedAround;
    const everyMs = delaysHeartbeats ? lookAroundMs.paid : lookAroundMs.free;
    if (looked === undefined || clock.monoMs() - looked.atMs < everyMs) return false;
    this.#lookedAround = { ...looked, atMs: clock.monoMs() };
    if ((await repository.list({ prefix: namePrefix, after: afterNamesOf(looked.last) })).length === 0) return false;
    this.forgetPosition();
    return true;
  }

  #mayWait({ revisions }: storepb.ReadLogResponse): boolean {
    const { delaysHeartbeats, clock } = this.#options;
    if (!delaysHeartbeats || clock.monoMs() - this.#shippedAtMs >= heartbeatDelayMs) return false;
    return revisions.every(({ events }) => events.every(isHeartbeat));
  }

  /** Resolves with the position after the segment. */
  async #ship(position: Position, answer: storepb.ReadLogResponse): Promise<Position> {
    const { repository, clock } = this.#options;
    const times = this.#times.timesOf(answer.revisions, clock.wallMs());
    const revisions = answer.revisions.map((stored, i): ArchivedRevision => ({
      ...stored,
      timeMs: times[i]?.timeMs ?? 0,
    }));
    const part = encodePart(revisions, position);
    const { first, last } = part;
    assert(first === position.revision + 1, "a segment follows the position", { first, position: position.revision });
    const timeMs = times.at(-1)?.timeMs ?? 0;
    const proof = this.#proofOf(position, answer, times);
    await repository.putSegment(withFile({ ...position, kind: "log0", first, last, timeMs, writer: this.writer }), {
      stateHash: answer.lastHash,
      leases: Object.fromEntries(answer.leases.map(({ id, ttlSeconds }) => [String(id), ttlSeconds])),
      meta: this.metas.written?.file ?? "",
      parts: [part],
      proof,
    });
    this.#times.shipped(last, timeMs);
    this.#shippedAtMs = clock.monoMs();
    if (revisions.some(({ events }) => events.some((event) => keyOf(event).startsWith(holdsPrefix))))
      this.metas.markStale();
    return { ...position, revision: last, stateHash: answer.lastHash, runIds: proof.runIds, timeMs };
  }

  #proofOf(
    position: Position,
    { runId, hashes, afterHash }: storepb.ReadLogResponse,
    times: readonly RevisionTime[],
  ): SegmentProof {
    const { written } = this.metas;
    const vague = times.flatMap(({ madeAfterMs }, i) =>
      madeAfterMs === undefined ? [] : [[position.revision + 1 + i, madeAfterMs] as const],
    );
    return {
      hashes: [position.stateHash || afterHash, ...hashes],
      runIds: [runId],
      madeAfterMs: Object.fromEntries(vague),
      metas: written === undefined ? {} : { [written.file]: written.meta.record.contentId },
    };
  }

  async #writeMeta(position: Position, timeMs: number, gapAfter?: number): Promise<void> {
    await this.metas.write(position, { writer: this.writer, timeMs }, gapAfter);
    this.#isTakeover = false;
  }
}

/** Identifies the timelines after `own` and their stores, as text to compare. */
function laterTimelines(all: readonly KnownTimeline[], own: TimelineId): string {
  const later = all.filter((other) => other.timeline > own.timeline && !isStray(other, all));
  return later.map((other) => `${timelineKey(other)}/${storeIdOf(other)}`).join(" ");
}

/** The renewal of a lease of the cluster's own components, which they repeat within seconds of a restore. */
function isHeartbeat(event: mvccpb.Event): boolean {
  return (event.kv?.version ?? 0) > 1 && heartbeatPrefixes.some((prefix) => keyOf(event).startsWith(prefix));
}

function keyOf({ kv }: mvccpb.Event): string {
  return kv === undefined ? "" : byteString(kv.key);
}
