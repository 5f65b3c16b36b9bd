// The slow work beside shipping: base snapshots, merging, retention and the backup's check of itself. Each round starts
// from a listing, so it also repairs a location from which files have vanished. It removes only files of its own store.
import { AppError } from "@keelson/base";
import { askStore, fingerprintIn, lastFilesOf } from "./continuity.ts";
import { assertStaysRestorable } from "./invariants.ts";
import { abandonedMs, baseEveryMs, baseEveryRevisions, mergedPerHour } from "./limits.ts";
import { headsOf, isReplaced, type KnownTimeline, readTimelines } from "./lineage.ts";
import { mergeSegments } from "./merge.ts";
import { type ListedFile, parseFileName, type SegmentKind, storeTag, timelineKey, withFile } from "./names.ts";
import { unlessAbsent } from "./repository.ts";
import type { Position } from "./resume.ts";
import { expiredFiles, expiredTimelines, retentionTimeMs } from "./retention.ts";
import { type CheckResult, SelfCheck, type SelfCheckOptions } from "./self-check.ts";
import type { Shipper } from "./shipper.ts";
import type { StoreLog } from "./store-log.ts";
import { filesOf, isStray, reachOf, type Timeline, timelineLabel, timelineOf, timelinesOf } from "./timelines.ts";

export type MaintenanceOptions = Omit<SelfCheckOptions, "onUnusable"> & {
  readonly log: StoreLog;
  /** How far back a restore can go. */
  readonly keepMs: number;
  readonly onNotice: (text: string) => void;
};

export class Maintenance {
  readonly #options: MaintenanceOptions;
  readonly #shipper: Shipper;
  readonly #selfCheck: SelfCheck;
  /** Files that count as absent. */
  readonly #unusable = new Set<string>();
  /** The last files of the timeline's shippers, as far as the store was found to agree with them. */
  #compared = new Set<string>();
  #dayStartMs: number;
  /** The labels of the other timelines between which a restore of the latest state would have to choose. */
  rivals: readonly string[] = [];

  constructor(shipper: Shipper, options: MaintenanceOptions) {
    this.#shipper = shipper;
    this.#options = options;
    this.#selfCheck = new SelfCheck({ ...options, onUnusable: (file, error) => this.#setAside(file, error) });
    this.#dayStartMs = options.clock.monoMs();
  }

  /** Undefined until the newest base and the segments after it were read. */
  get checked(): CheckResult | undefined {
    return this.#selfCheck.result;
  }

  /** Does nothing while the shipper has no position. Calls must not overlap. */
  async run(): Promise<void> {
    const { position } = this.#shipper;
    if (position === undefined) return;
    const { repository } = this.#options;
    const files = await repository.list();
    const timeline = this.#usable(position, files);
    if (timeline.metas.length + timeline.bases.length === 0) return this.#beginAnew();
    if (!timeline.metas.some(({ file }) => file === this.#shipper.metas.written?.file)) this.#shipper.metas.markStale();
    // Nothing is merged or removed in a timeline that another store writes to.
    if (await this.#isForked(timeline, position)) return this.#shipper.leaveFork(position);
    const known = await this.#survey(files, position);
    this.#shipper.noteTimelines(known);
    // Retention comes first: it may be what frees the space for the rest.
    if ((reachOf(timeline) ?? 0) >= position.revision) await this.#expire(known, position);
    const hasTakenBase = await this.#ensureBase(timeline, position);
    const unusable = this.#unusable.size;
    const hasMerged = [
      await this.#merge(timeline, { from: "log0", into: "log1", inputsMin: 2 }),
      await this.#merge(timeline, { from: "log1", into: "log2", inputsMin: mergedPerHour }),
    ].includes(true);
    const present = hasTakenBase || hasMerged ? await repository.list() : files;
    if (!this.#isCurrent(position)) return;
    await this.#selfCheck.run(this.#usable(position, present), this.#shipper.metas.written?.meta.manifest);
    if (this.#unusable.size > unusable) await this.#ensureBase(this.#usable(position, present), position);
  }

  #beginAnew(): void {
    const { repository, onNotice } = this.#options;
    const subject = `the continuous backup in ${repository.storage.locate("")}`;
    onNotice(`${subject} was gone: its files were deleted, or its disk is not mounted; it begins again`);
    this.#shipper.forgetPosition();
  }

  #setAside({ file }: ListedFile, error: AppError): void {
    this.#unusable.add(file);
    this.#options.onNotice(error.message);
  }

  /** A copy of the store's disk has the store's ID and past, so its shipper may have continued the same timeline. */
  async #isForked(timeline: Timeline, position: Position): Promise<boolean> {
    const { repository, log } = this.#options;
    const ownId = this.#shipper.writer.slice(1);
    const others = lastFilesOf(filesOf(timeline).filter(({ writer }) => !writer.endsWith(ownId)));
    for (const file of others.filter((other) => !this.#compared.has(other.file))) {
      const fingerprint = await fingerprintIn(repository, file, position.storeId).catch(unlessAbsent);
      if (fingerprint === undefined || (await askStore(log, fingerprint)).past !== "other") continue;
      // If the store contradicts the position too, the store has changed, and the shipper's next step finds that out.
      if ((await askStore(log, position)).past === "same") return true;
      throw new AppError("backup.no-store", "the store no longer has the past that was shipped");
    }
    this.#compared = new Set(others.map(({ file }) => file));
    return false;
  }

  async #survey(files: readonly ListedFile[], position: Position): Promise<readonly KnownTimeline[]> {
    const all = timelinesOf(files);
    const known = await readTimelines(
      this.#options.repository,
      all.filter((timeline) => !isStray(timeline, all)),
    );
    // Before its first meta file, a shipper has not said yet which timelines this one replaces.
    const heads = this.#shipper.metas.written === undefined ? [] : headsOf(known);
    const rivals = heads.filter((head) => timelineKey(head) !== timelineKey(position));
    this.rivals = rivals.map((rival) => timelineLabel(rival, all));
    return known;
  }

  async #expire(known: readonly KnownTimeline[], position: Position): Promise<void> {
    const { repository, clock, keepMs } = this.#options;
    const own = known.find((timeline) => timelineKey(timeline) === timelineKey(position));
    if (own === undefined) return;
    const isDayOver = clock.monoMs() - this.#dayStartMs >= baseEveryMs;
    if (isDayOver) this.#dayStartMs = clock.monoMs();
    const nowMs = retentionTimeMs(clock.wallMs(), own.record?.clockJumps ?? [], keepMs);
    const expired = expiredFiles(own, { nowMs, keepMs, isDayOver }).filter((file) => file !== own.newest?.listed);
    // Once a base expires, this timeline reaches back by `keepMs`, so the store's earlier ones can go. Never another store's.
    const isOwnEarlier = (other: KnownTimeline): boolean =>
      position.storeId !== "" &&
      other.record?.storeId === position.storeId &&
      isReplaced(other, own.record?.replaces ?? {});
    const earlier = expired.some(({ kind }) => kind === "base") ? known.filter(isOwnEarlier) : [];
    const removed = [...expired, ...expiredTimelines(earlier, { nowMs, keepMs })];
    assertStaysRestorable(own, removed);
    await repository.remove(removed);
  }

  #usable(position: Position, files: readonly ListedFile[]): Timeline {
    return timelineOf(
      position,
      files.filter(({ file }) => !this.#unusable.has(file)),
    );
  }

  /** Resolves with whether it took one. */
  async #ensureBase(timeline: Timeline, position: Position): Promise<boolean> {
    const { onNotice, repository } = this.#options;
    const base = timeline.bases.at(-1);
    const reach = reachOf(timeline) ?? 0;
    const isReached = reach >= position.revision;
    if (!isReached && this.#shipper.hasBase && this.#isCurrent(position)) {
      const where = repository.storage.locate("");
      const lost = base === undefined ? "its base snapshot" : `revision ${reach + 1}`;
      onNotice(`the continuous backup in ${where} has lost ${lost}; it goes on from a new base snapshot`);
    }
    if (this.#isCurrent(position)) this.#shipper.hasBase = isReached;
    if (base !== undefined && isReached && !(await this.#isBaseDue(timeline, base, position))) return false;
    await this.#takeBase(position);
    // If the shipper has skipped a gap meanwhile, this base may lie before it.
    if (this.#isCurrent(position)) this.#shipper.hasBase = true;
    // Like the base, the newest meta file must stay younger than any rule by which the bucket expires files.
    if (base !== undefined) this.#shipper.metas.markStale();
    await this.#discardAbandoned(position);
    return true;
  }

  /** An idle store gets its daily base too, since a bucket may expire files by their age. */
  async #isBaseDue({ bases }: Timeline, newest: ListedFile, position: Position): Promise<boolean> {
    const { clock, repository } = this.#options;
    // A base from the future must not put off the next one, nor may shippers whose clocks differ take turns.
    const isOld = bases.every(({ timeMs }) => Math.abs(clock.wallMs() - timeMs) >= baseEveryMs);
    if (isOld || position.revision - newest.last >= baseEveryRevisions) return true;
    // In a timeline with legacy files, restores are proved only from the next base on.
    const canProve = position.runIds.length > 0;
    return canProve && (await repository.cachedMeta(newest).catch(unlessAbsent)) === undefined;
  }

  /** Whether the shipper has written every revision since `position`. */
  #isCurrent({ timeline, since }: Position): boolean {
    const now = this.#shipper.position;
    return now?.timeline === timeline && now.since === since;
  }

  async #takeBase(position: Position): Promise<void> {
    const { repository, log, clock } = this.#options;
    const { clusterId, revision, chunks, close } = await log.snapshot();
    const timeMs = clock.wallMs();
    try {
      if (storeTag(clusterId) !== position.store || revision < position.revision)
        throw new AppError("backup.no-store", "the member that was asked for a snapshot is behind the others");
      // The store may have been replaced since the shipper's last step, and its snapshot must not enter this timeline.
      const shipped = this.#isCurrent(position) ? (this.#shipper.position ?? position) : position;
      const { past } = await askStore(log, shipped);
      const answer = await log.read({ after: revision, linearizable: true });
      if (past === "other" || (past === "unknown" && answer.runId !== ""))
        throw new AppError("backup.no-store", "nothing proves that the store has the past that was shipped");
      const runIds = answer.runId === "" ? [] : [answer.runId];
      const header = await this.#shipper.metas.headerOfBase({ ...position, stateHash: answer.afterHash, runIds });
      const range = { first: revision, last: revision };
      const { writer } = this.#shipper;
      await repository.writeBase(withFile({ ...position, kind: "base", ...range, timeMs, writer }), header, chunks);
    } finally {
      close();
    }
  }

  /** Resolves with whether there was enough to merge. */
  async #merge(
    { segments }: Timeline,
    { from, into, inputsMin }: { readonly from: SegmentKind; readonly into: SegmentKind; readonly inputsMin: number },
  ): Promise<boolean> {
    const inputs = segments.filter(({ kind }) => kind === from);
    if (inputs.length < inputsMin) return false;
    await mergeSegments(this.#options.repository, inputs, {
      into,
      writer: this.#shipper.writer,
      onUnusable: (file, error) => this.#setAside(file, error),
    });
    return true;
  }

  async #discardAbandoned(position: Position): Promise<void> {
    const { repository, clock } = this.#options;
    for (const { file, discard } of await repository.storage.listUnfinished()) {
      const name = parseFileName(file);
      if (name?.store === position.store && name.timeMs < clock.wallMs() - abandonedMs) await discard();
    }
  }
}
