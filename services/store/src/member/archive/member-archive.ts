// A member's archive: the directory of segments, the loop that seals new revisions, and the loop that maintains the
// rest. Both run in the background, and nothing in the write path waits for them.
import { Archive } from "@keelson/archive";
import { AppError } from "@keelson/base";
import type { Disk, FlushTime, Telemetry } from "@keelson/ports";
import type { Turns } from "@keelson/process";
import { isNearlyFull } from "../disk-alarm.ts";
import { CatchUp } from "./catch-up.ts";
import { Eraser } from "./eraser.ts";
import { Failures } from "./failures.ts";
import { diskShareMax, tickMs } from "./limits.ts";
import type { ArchiveParts } from "./parts.ts";
import { RevisionTimes } from "./revision-times.ts";
import { firstTurn, turnOf } from "./seal-schedule.ts";
import { Sealer } from "./sealer.ts";
import { type Membership, Maintenance } from "./maintenance.ts";

export interface MemberArchiveOptions extends Omit<ArchiveParts, "archive" | "pause" | "requireRoom"> {
  readonly disk: Disk;
  readonly telemetry: Telemetry;
  readonly turns: Turns;
  /** The sweep may go further than before. */
  readonly onReleased: () => void;
}

export interface RunningMember extends Membership {
  /** True while the member refuses writes for lack of space. */
  readonly isOutOfSpace: () => boolean;
}

const opening = "be opened";
const sealing = "write new revisions";

export class MemberArchive {
  readonly parts: ArchiveParts;
  readonly catchUp: CatchUp;
  readonly eraser: Eraser;
  readonly maintenance: Maintenance;
  readonly failures: Failures;
  /** When the first revision after `readableFrom` was made, as of the last round of maintenance; 0 when unknown. */
  oldestTimeMs = 0;
  readonly #options: MemberArchiveOptions;
  readonly #times: RevisionTimes;
  readonly #sealer: Sealer;
  #member: RunningMember | undefined;
  #sealing: Promise<void> | undefined;
  #flushTime: FlushTime = "soon";
  #compactedRevision: number;
  /** The revisions up to this one may be swept without being archived. */
  #givenUp = 0;
  #oldestTimeFrom: number | undefined;

  /** Holds back the sweep from now on, so it must be made before the first one. */
  constructor(options: MemberArchiveOptions) {
    const { state, clock, scope, turns, diskSpace } = options;
    const bytesMax = Math.min(options.settings.bytesMax, (diskSpace()?.totalBytes ?? Infinity) * diskShareMax);
    const settings = { ...options.settings, bytesMax };
    const { logger } = options.telemetry;
    const pause = async (): Promise<void> => {
      await turns.next();
      if (scope.stopped) throw new AppError("raft.stopped", "the member is stopping");
    };
    const requireRoom = (bytes: number): void => {
      const space = diskSpace();
      if (space !== undefined && isNearlyFull({ ...space, freeBytes: space.freeBytes - bytes }, state.sizes()))
        throw new AppError("disk.full", `the disk has no room for ${bytes} more bytes`);
    };
    const onFault = (problem: string): void => logger.log("error", "the archive cannot use a segment", { problem });
    const archive = new Archive({ ...options, directory: settings.directory, pause, onFault });
    this.#options = options;
    this.parts = { ...options, settings, archive, pause, requireRoom };
    this.failures = new Failures({ clock, logger, scope });
    this.catchUp = new CatchUp(this.parts);
    this.eraser = new Eraser(this.parts);
    const { catchUp, eraser, failures } = this;
    this.maintenance = new Maintenance({ ...this.parts, catchUp, eraser, failures });
    this.#times = new RevisionTimes(clock, state.revision);
    this.#sealer = new Sealer(this.parts, this.#times);
    this.#compactedRevision = state.compactedRevision;
    state.retainFrom(state.retainedRevision);
  }

  get isOpen(): boolean {
    return this.#member !== undefined;
  }

  /** False while new revisions cannot be archived. */
  get isSealing(): boolean {
    return this.isOpen && !this.failures.has(sealing);
  }

  /** Every revision up to this one is archived, unless it has been dropped or is in a hole. */
  get archivedRevision(): number {
    return this.#sealer.pending?.after ?? this.parts.state.revision;
  }

  /** The oldest revision whose state and later changes can all be read. */
  get readableFrom(): number {
    const { archive, state } = this.parts;
    const unbroken = Math.max(this.catchUp.holes.at(-1)?.last ?? 0, archive.horizon?.revision ?? 0);
    const kept = Math.max(Math.min(unbroken, state.retainedRevision), this.maintenance.expiredRevision);
    return Math.min(kept, Math.max(state.compactedRevision, 0));
  }

  /** True while older history than `readableFrom` may still come from another member. */
  get isIncomplete(): boolean {
    return this.isOpen && this.catchUp.isActive && this.readableFrom > this.maintenance.expiredRevision;
  }

  get thinnedRevision(): number {
    return this.parts.archive.segments.findLast(({ summary }) => summary.isThinned)?.summary.last ?? 0;
  }

  /** Whether no file has a value of the erasures up to this revision. Ask only once the database has none either. */
  hasErased(revision: number): boolean {
    // A segment that is being written or fetched may have been read before the erasure.
    const isAtRest = this.isOpen && this.#sealing === undefined && !this.catchUp.isActive;
    const hasUnusableFile = this.parts.archive.faults.some(({ state }) => state !== "marked");
    return isAtRest && !hasUnusableFile && this.eraser.hasErased(revision);
  }

  /** Opens the directory, or goes on trying in the background. The loops run until the scope stops. */
  async start(member: RunningMember): Promise<void> {
    const { scope } = this.#options;
    await this.#open(member);
    scope.run("archive-sealing", async () => {
      while (!scope.stopped) {
        await (this.isOpen ? this.#seal() : this.#open(member));
        this.#limitSweep(member);
        await scope.sleep(tickMs);
      }
    });
    scope.run("archive-maintenance", async () => {
      while (!scope.stopped) {
        const isBusy = this.isOpen && (await this.maintenance.round(member));
        await this.failures.attempt("find its oldest revision", () => this.#noteOldestTime());
        if (!isBusy) await scope.sleep(tickMs);
      }
    });
  }

  /** Call it after the scope has stopped. */
  close(): Promise<void> {
    return this.parts.archive.close();
  }

  /** Call it after each applied batch, and after a snapshot has replaced the state. */
  applied(): void {
    const { revision, compactedRevision } = this.parts.state;
    this.#times.applied(revision);
    if (compactedRevision === this.#compactedRevision) return;
    this.#compactedRevision = compactedRevision;
    if (this.isSealing) void this.#seal();
  }

  /** Resolves when what is compacted is also archived, or cannot be. */
  async compactedArchived(): Promise<void> {
    const { state } = this.parts;
    const { compactedRevision } = state;
    while (this.isSealing && !this.#options.scope.stopped && this.archivedRevision < compactedRevision) {
      this.#flushTime = "now";
      await this.#seal();
    }
  }

  /** `compactedArchived` for an operator who asks for the space. What the disk has no room to archive is given up. */
  async releaseCompacted(): Promise<void> {
    const { compactedRevision } = this.parts.state;
    if (this.failures.lacksRoom(sealing)) {
      await this.#sealing;
      this.failures.skipDelay(sealing);
      this.#flushTime = "now";
      await this.#seal();
    }
    await this.compactedArchived();
    if (this.#member === undefined || !this.failures.lacksRoom(sealing)) return;
    this.#givenUp = compactedRevision;
    this.#limitSweep(this.#member);
  }

  async #open(member: RunningMember): Promise<void> {
    await this.failures.attempt(opening, async () => {
      await this.parts.archive.open(this.parts.state.revision);
      this.#member = member;
      this.#limitSweep(member);
    });
  }

  /** Seals one segment if one is due, or joins the attempt that is under way. */
  #seal(): Promise<void> {
    const { scope, turns } = this.#options;
    const member = this.#member;
    if (this.#sealing !== undefined || member === undefined || scope.stopped) return this.#sealing ?? Promise.resolve();
    // Another attempt at what is given up would only hold the sweep back.
    if (!this.isSealing && this.parts.state.retainedRevision < this.#givenUp) return Promise.resolve();
    const { promise, resolve } = Promise.withResolvers<void>();
    this.#sealing = promise;
    scope.run("seal", async () => {
      await turns.next();
      const flushTime = this.#flushTime;
      this.#flushTime = "soon";
      const { memberId, members } = member.peers.status();
      const isUrgent = flushTime === "now" || member.isOutOfSpace();
      const turn = isUrgent ? firstTurn : turnOf(memberId, members);
      const hasSealed = await this.failures.attempt(sealing, () => this.#sealer.sealDue(flushTime, turn));
      this.#limitSweep(member);
      this.#sealing = undefined;
      resolve();
      if (hasSealed === true) void this.#seal();
    });
    return promise;
  }

  /** The sweep waits for the archive, unless the archive cannot be written and the store needs the space. */
  #limitSweep({ isOutOfSpace }: RunningMember): void {
    const { state, onReleased } = this.#options;
    const pendingAfter = Math.max(this.#givenUp, this.isOpen ? this.archivedRevision : state.retainedRevision);
    state.retainFrom(!this.isSealing && (isOutOfSpace() || this.#isDiskLow()) ? Infinity : pendingAfter);
    if (!this.#options.scope.stopped) onReleased();
  }

  #isDiskLow(): boolean {
    const space = this.parts.diskSpace();
    return space !== undefined && isNearlyFull(space);
  }

  async #noteOldestTime(): Promise<void> {
    const after = this.readableFrom;
    if (after === this.#oldestTimeFrom) return;
    const timeMs = await this.parts.archive.read((reader) => reader.timeAfter(after));
    this.oldestTimeMs = timeMs ?? 0;
    this.#oldestTimeFrom = timeMs === undefined ? undefined : after;
  }
}
