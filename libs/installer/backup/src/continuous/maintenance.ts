// The slow work beside shipping: base snapshots, merging and retention. Each round starts from a listing, so it also
// repairs a location from which files have vanished.
import { AppError } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import { abandonedMs, baseEveryMs, baseEveryRevisions, mergedPerHour } from "./limits.ts";
import { mergeSegments } from "./merge.ts";
import { type ListedFile, parseFileName, type SegmentKind, storeTag, withFile } from "./names.ts";
import type { Repository } from "./repository.ts";
import type { Position } from "./resume.ts";
import { expiredFiles } from "./retention.ts";
import type { Shipper } from "./shipper.ts";
import type { StoreLog } from "./store-log.ts";
import { reachOf, type Timeline, timelineOf, timelinesOf } from "./timelines.ts";

export type MaintenanceOptions = {
  readonly repository: Repository;
  readonly log: StoreLog;
  readonly clock: Clock;
  /** How far back a restore can go. */
  readonly keepMs: number;
  readonly onNotice: (text: string) => void;
};

export class Maintenance {
  readonly #options: MaintenanceOptions;
  readonly #shipper: Shipper;
  /** Files that count as absent. */
  readonly #unusable = new Set<string>();
  #dayStartMs: number;

  constructor(shipper: Shipper, options: MaintenanceOptions) {
    this.#shipper = shipper;
    this.#options = options;
    this.#dayStartMs = options.clock.monoMs();
  }

  /** Does nothing while the shipper has no position. Calls must not overlap. */
  async run(): Promise<void> {
    const { position } = this.#shipper;
    if (position === undefined) return;
    const { repository } = this.#options;
    const files = await repository.list();
    const timeline = this.#usable(position, files);
    if (timeline.metas.length === 0) return this.#shipper.forgetPosition();
    // Retention comes first: it may be what frees the space for the rest.
    if ((reachOf(timeline) ?? 0) >= position.revision) await this.#expire(position, files);
    await this.#ensureBase(timeline, position);
    const unusable = this.#unusable.size;
    await this.#merge(timeline, { from: "log0", into: "log1", inputsMin: 2 });
    await this.#merge(timeline, { from: "log1", into: "log2", inputsMin: mergedPerHour });
    if (this.#unusable.size > unusable)
      await this.#ensureBase(this.#usable(position, await repository.list()), position);
  }

  async #expire(position: Position, files: readonly ListedFile[]): Promise<void> {
    const { repository, clock, keepMs } = this.#options;
    const isDayOver = clock.monoMs() - this.#dayStartMs >= baseEveryMs;
    if (isDayOver) this.#dayStartMs = clock.monoMs();
    const earlier = timelinesOf(files).filter(({ timeline }) => timeline < position.timeline);
    const timelines = [...earlier, timelineOf(position, files)];
    await repository.remove(expiredFiles(timelines, { nowMs: clock.wallMs(), keepMs, isDayOver }));
  }

  #usable(position: Position, files: readonly ListedFile[]): Timeline {
    return timelineOf(
      position,
      files.filter(({ file }) => !this.#unusable.has(file)),
    );
  }

  async #ensureBase(timeline: Timeline, position: Position): Promise<void> {
    const { clock, onNotice, repository } = this.#options;
    const [base, reach] = [timeline.bases.at(-1), reachOf(timeline) ?? 0];
    const isReached = reach >= position.revision;
    if (!isReached && this.#shipper.hasBase && this.#isCurrent(position)) {
      const where = repository.storage.locate("");
      const lost = base === undefined ? "its base snapshot" : `revision ${reach + 1}`;
      onNotice(`the continuous backup in ${where} has lost ${lost}; it goes on from a new base snapshot`);
    }
    if (this.#isCurrent(position)) this.#shipper.hasBase = isReached;
    if (base !== undefined && isReached) {
      const revisions = position.revision - base.last;
      // A base from the future must not put off the next one, nor may shippers whose clocks differ take turns.
      const isOld = timeline.bases.every(({ timeMs }) => Math.abs(clock.wallMs() - timeMs) >= baseEveryMs);
      if (revisions < baseEveryRevisions && !(isOld && revisions > 0)) return;
    }
    await this.#takeBase(position);
    // If the shipper has skipped a gap meanwhile, this base may lie before it.
    if (this.#isCurrent(position)) this.#shipper.hasBase = true;
    await this.#discardAbandoned();
  }

  /** Whether the shipper has written every revision since `position`. */
  #isCurrent({ timeline, since }: Position): boolean {
    const now = this.#shipper.position;
    return now?.timeline === timeline && now.since === since;
  }

  async #takeBase(position: Position): Promise<void> {
    const { repository, log, clock } = this.#options;
    const { clusterId, revision, chunks, close } = await log.snapshot();
    try {
      if (storeTag(clusterId) !== position.store || revision < position.revision)
        throw new AppError("backup.no-store", "the member that was asked for a snapshot is behind the others");
      const range = { first: revision, last: revision };
      const { writer } = this.#shipper;
      await repository.writeBase(
        withFile({ ...position, kind: "base", ...range, timeMs: clock.wallMs(), writer }),
        chunks,
      );
    } finally {
      close();
    }
  }

  async #merge(
    { segments }: Timeline,
    { from, into, inputsMin }: { readonly from: SegmentKind; readonly into: SegmentKind; readonly inputsMin: number },
  ): Promise<void> {
    const inputs = segments.filter(({ kind }) => kind === from);
    if (inputs.length < inputsMin) return;
    await mergeSegments(this.#options.repository, inputs, {
      into,
      writer: this.#shipper.writer,
      onUnusable: ({ file }, error) => {
        this.#unusable.add(file);
        this.#options.onNotice(error.message);
      },
    });
  }

  async #discardAbandoned(): Promise<void> {
    const { repository, clock } = this.#options;
    for (const { file, discard } of await repository.storage.listUnfinished())
      if ((parseFileName(file)?.timeMs ?? Infinity) < clock.wallMs() - abandonedMs) await discard();
  }
}
