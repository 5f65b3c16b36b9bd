// Everything that changes existing segments, one task at a time: fetching, dropping, erasing, thinning, merging and
// checking. A task that fails is reported and tried again later, and does not keep the others from running.
import { nextHorizon, nextMerge, segmentSpanMs, thinning } from "@keelson/archive";
import { RpcError } from "@keelson/ports";
import { heldRevisions, revisionsHeldWithSecrets } from "../history-keys.ts";
import type { CatchUp, Peers } from "./catch-up.ts";
import type { Eraser } from "./eraser.ts";
import type { Failures } from "./failures.ts";
import { dropSpeedMax, mergeRest, scrubBytesPerRound, scrubRoundMs, secretRoundsPerRetention } from "./limits.ts";
import type { ArchiveParts } from "./parts.ts";

export type MaintenanceParts = ArchiveParts & {
  readonly catchUp: CatchUp;
  readonly eraser: Eraser;
  readonly failures: Failures;
};

export interface Membership {
  readonly peers: Peers;
  /** Resolves once this member has applied everything that was committed. Rejects with an RpcError. */
  readonly caughtUp: () => Promise<void>;
}

const fetching = "fetch history from other members";

export class Maintenance {
  readonly #parts: MaintenanceParts;
  readonly #wallOffsetMs: number;
  /** Changes up to this revision are older than the retention period, even if their segment still exists. */
  expiredRevision = 0;
  /** False while a hold may exist that this member has not applied. */
  #knowsHolds = false;
  #secrets = { expiredRevision: 0, dueMs: Number.NEGATIVE_INFINITY };
  #droppedMs: number;
  /** The scrub continues after the revision `last`. It has checked `excessBytes` more than its rounds allow. */
  readonly #scrubbed: { last: number; atMs: number; excessBytes: number };

  constructor(parts: MaintenanceParts) {
    const { clock } = parts;
    this.#parts = parts;
    this.#wallOffsetMs = clock.wallMs() - clock.monoMs();
    this.#droppedMs = clock.monoMs();
    this.#scrubbed = { last: 0, atMs: clock.monoMs(), excessBytes: 0 };
  }

  /** The wall clock without its jumps ahead since the start, so that a wrong setting does not age the history. */
  get nowMs(): number {
    const { clock } = this.#parts;
    return Math.min(clock.wallMs(), this.#wallOffsetMs + clock.monoMs());
  }

  /** The revisions that holds keep, ascending. A hold on history that is already gone keeps nothing. */
  get held(): number[] {
    return this.#withinReach(heldRevisions(this.#parts.state));
  }

  #withinReach(revisions: readonly number[]): number[] {
    const { archive, catchUp, state } = this.#parts;
    const start = catchUp.mayGetMore ? archive.horizon?.revision : archive.segments[0]?.summary.after;
    const reach = Math.min(Math.max(start ?? 0, this.expiredRevision), Math.max(state.compactedRevision, 0));
    return revisions.filter((revision) => revision >= reach);
  }

  /** Runs each task once. True if there may be more to do at once. */
  async round(membership: Membership): Promise<boolean> {
    const { archive, catchUp, failures } = this.#parts;
    await failures.attempt("mark damaged segments", () => archive.settleFaults());
    const hasFetched = await failures.attempt(fetching, () => catchUp.step(membership.peers));
    this.#knowsHolds = await this.#isCurrent(membership);
    await failures.attempt("drop old history", () => this.#drop());
    // Which version was current at a revision is not known for certain until the holes are filled.
    if (!catchUp.isActive || failures.has(fetching)) await failures.attempt("erase values", () => this.#erase());
    const hasThinned = await failures.attempt("thin heartbeats", () => this.#thin());
    const hasMerged = await failures.attempt("merge segments", () => this.#merge());
    await failures.attempt("check segments", () => this.#scrub());
    return hasFetched === true || hasThinned === true || hasMerged === true;
  }

  async #isCurrent({ peers, caughtUp }: Membership): Promise<boolean> {
    if (peers.status().leader === undefined) return false;
    try {
      if (!this.#knowsHolds) await caughtUp();
      return true;
    } catch (error) {
      if (error instanceof RpcError) return false;
      throw error;
    }
  }

  async #drop(): Promise<void> {
    if (!this.#knowsHolds) return;
    const { archive, settings, clock } = this.#parts;
    const expired = await this.#revisionAt(this.nowMs - settings.retentionMs);
    const held = this.held[0] ?? Infinity;
    this.expiredRevision = Math.min(expired, held);
    const { bytesMax } = settings;
    const horizon = nextHorizon(archive.segments, { bytesMax, expired: Math.min(expired, this.#removable()), held });
    if (horizon === undefined) return;
    this.#droppedMs = clock.monoMs();
    await archive.dropThrough(horizon.revision <= expired ? { ...horizon, reason: "age" } : horizon);
  }

  /**
   * The revision up to which files may go for their age now. A member may start with its clock a year ahead. Hiding
   * the history then can be undone and removing it cannot, so that advances only a few times as fast as the uptime.
   */
  #removable(): number {
    const { archive, settings, clock } = this.#parts;
    const spanMs = segmentSpanMs(settings);
    const [oldest, ...others] = archive.segments.flatMap(({ summary }) => (summary.revisions > 0 ? [summary] : []));
    if (oldest === undefined || clock.monoMs() - this.#droppedMs < spanMs / dropSpeedMax) return 0;
    const later = others.findIndex(({ lastTimeMs }) => lastTimeMs > oldest.firstTimeMs + spanMs);
    return ((later === -1 ? others : others.slice(0, later)).at(-1) ?? oldest).last;
  }

  async #erase(): Promise<void> {
    const { settings, eraser, clock, catchUp, state } = this.#parts;
    const { retentionMs } = settings.secrets;
    if (this.#knowsHolds && retentionMs < Infinity && clock.monoMs() >= this.#secrets.dueMs) {
      const roundMs = retentionMs / secretRoundsPerRetention;
      const expiredRevision = await this.#revisionAt(this.nowMs - retentionMs + 2 * roundMs);
      this.#secrets = { expiredRevision, dueMs: clock.monoMs() + roundMs };
    }
    const [held = Infinity] = this.#withinReach(revisionsHeldWithSecrets(state));
    // An erasure that was asked for does not wait for a fetch that keeps failing. The expiry of secrets does.
    await eraser.erase(catchUp.isActive ? 0 : Math.min(this.#secrets.expiredRevision, held));
  }

  async #thin(): Promise<boolean> {
    const { archive, settings, requireRoom } = this.#parts;
    const { ranges, retentionMs } = settings.heartbeats;
    const segment = archive.segments.find(
      ({ summary }) => !summary.isThinned && summary.revisions > 0 && summary.lastTimeMs <= this.nowMs - retentionMs,
    );
    if (segment === undefined || ranges.length === 0 || !this.#knowsHolds) return false;
    requireRoom(segment.bytes);
    return archive.edit(segment, await thinning(segment, { ranges, held: this.held }));
  }

  async #merge(): Promise<boolean> {
    const { archive, settings, requireRoom } = this.#parts;
    const sources = nextMerge(archive.segments, settings);
    if (sources.length === 0) return false;
    requireRoom(sources.reduce((sum, { bytes }) => sum + bytes, 0));
    return archive.merge(sources, (steps) => this.#paced(steps));
  }

  /** All members merge at about the same time, and no request waits for it. So it must not take a whole core from each. */
  async *#paced<T>(steps: AsyncIterable<T>): AsyncGenerator<T> {
    const { clock, scope } = this.#parts;
    let owedMs = 0;
    let sinceMs = clock.monoMs();
    for await (const step of steps) {
      owedMs += mergeRest.factor * (clock.monoMs() - sinceMs);
      if (owedMs >= mergeRest.minMs) {
        await scope.sleep(Math.min(owedMs, mergeRest.maxMs));
        owedMs = 0;
      }
      yield step;
      sinceMs = clock.monoMs();
    }
  }

  async #scrub(): Promise<void> {
    const { archive, clock } = this.#parts;
    const scrubbed = this.#scrubbed;
    if (clock.monoMs() - scrubbed.atMs < scrubRoundMs) return;
    scrubbed.atMs = clock.monoMs();
    scrubbed.excessBytes = Math.max(0, scrubbed.excessBytes - scrubBytesPerRound);
    await archive.checkPresence();
    for (const segment of archive.segments.filter(({ summary }) => summary.after >= scrubbed.last)) {
      if (scrubbed.excessBytes >= scrubBytesPerRound) return;
      scrubbed.last = segment.summary.last;
      scrubbed.excessBytes += segment.bytes;
      await archive.read(async ({ segments }) => (segments.includes(segment) ? segment.verify() : undefined));
    }
    scrubbed.last = 0;
  }

  #revisionAt(timeMs: number): Promise<number> {
    return timeMs > 0
      ? this.#parts.archive.read((reader) => reader.revisionAt(timeMs, this.nowMs))
      : Promise.resolve(0);
  }
}
