// Auto-compaction with etcd's flags. Every member records which revision was current at which time, so that a new
// leader knows the age of its revisions, and the leader proposes the compaction. The samples are stored on disk,
// because a cluster that restarts every morning would otherwise never compact.
import type { StoreState } from "@keelson/etcd";
import { AppError, Deque, must } from "@keelson/base";
import type { Clock, Logger, OrderedStorage, OrderedTable, Scope } from "@keelson/ports";
import { lowestHold } from "./history-keys.ts";
import { compactionCheckMaxMs, compactionSamplesMax } from "./limits.ts";
import type { Proposer } from "./proposer.ts";

export type AutoCompactionPolicy =
  | {
      readonly mode: "periodic";
      readonly retentionMs: number;
      /** The history size above which the oldest revisions are compacted early; undefined: no limit. */
      readonly historyBytesMax?: number | undefined;
    }
  | { readonly mode: "revision"; readonly revisions: number };

export type AutoCompactionOptions = {
  readonly scope: Scope;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly storage: Pick<OrderedStorage, "table" | "write">;
  readonly state: Pick<StoreState, "revision" | "compactedRevision" | "sweepPending" | "sizes" | "range">;
  readonly leads: () => boolean;
  readonly proposer: Pick<Proposer, "propose">;
  readonly policy: AutoCompactionPolicy;
  /** The database quota. History is compacted to leave room for live data. */
  readonly quotaBytes?: number | undefined;
  /** The archive keeps what holds name, so they do not delay compaction. */
  readonly hasArchive?: boolean;
};

const revisionModeMs = 5 * 60_000;
const checksPerRetention = 10;
/** The minimum fraction of the history that is compacted when it is too large. */
const overflowFraction = 0.1;
/** The fraction of the quota left by live data that history may use. */
const quotaFraction = 0.75;

/** Runs until the scope stops. */
export function runAutoCompaction(options: AutoCompactionOptions): void {
  const { policy, state } = options;
  const held = (): number => (options.hasArchive === true ? Infinity : lowestHold(state));
  options.scope.run("auto-compaction", async (scope) => {
    if (policy.mode === "revision") {
      while (!scope.stopped) {
        await scope.sleep(revisionModeMs);
        if (!scope.stopped) await compactTo(Math.min(state.revision - policy.revisions, held()), options);
      }
      return;
    }
    const { retentionMs } = policy;
    const checkMs = Math.max(
      Math.min(retentionMs / checksPerRetention, compactionCheckMaxMs),
      retentionMs / compactionSamplesMax,
    );
    const samples = new RevisionSamples(options);
    while (!scope.stopped) {
      samples.add(state.revision);
      const outgrown = beyondSize(options, policy.historyBytesMax);
      const expired = Math.min(samples.currentBefore(retentionMs), held());
      await compactTo(Math.max(expired, outgrown), options);
      await scope.sleep(checkMs);
    }
  });
}

/** The revision to compact to so that the history fits. 0 when it fits, or while a sweep makes the size unknown. */
function beyondSize(
  { state, quotaBytes = Number.POSITIVE_INFINITY }: AutoCompactionOptions,
  historyBytesMax: number | undefined,
): number {
  if (historyBytesMax === undefined || state.sweepPending) return 0;
  const { usedBytes, liveBytes } = state.sizes();
  const historyBytes = usedBytes - liveBytes;
  const allowed = Math.min(historyBytesMax, Math.max(quotaBytes - liveBytes, 0) * quotaFraction);
  if (historyBytes <= allowed) return 0;
  const share = Math.max(overflowFraction, 1 - allowed / historyBytes);
  return state.compactedRevision + Math.ceil((state.revision - state.compactedRevision) * share);
}

/** A failure is retried at the next check. */
async function compactTo(revision: number, options: AutoCompactionOptions): Promise<void> {
  const { compactedRevision, revision: newest } = options.state;
  if (!options.leads() || revision <= Math.max(1, compactedRevision) || revision > newest) return;
  try {
    await options.proposer.propose({ compaction: { revision, physical: false } });
    options.logger.log("debug", "compacted", { revision });
  } catch (error) {
    options.logger.log("warn", "could not compact", { revision, cause: error });
  }
}

type Sample = { readonly atMs: number; readonly revision: number };

/**
 * Samples of which revision was current at which time. Time is monotonic within a process. Across a restart the wall
 * clock gives the downtime, and a clock that went backwards counts as none.
 */
class RevisionSamples {
  readonly #samples = new Deque<Sample>();
  readonly #table: OrderedTable;
  readonly #storage: Pick<OrderedStorage, "write">;
  readonly #logger: Logger;
  readonly #nowMs: () => number;

  constructor({ storage, clock, logger }: Pick<AutoCompactionOptions, "storage" | "clock" | "logger">) {
    this.#storage = storage;
    this.#logger = logger;
    this.#table = storage.table("revision-times");
    const offsetMs = clock.wallMs() - clock.monoMs();
    this.#nowMs = () => offsetMs + clock.monoMs();
    for (const { key, value } of this.#table.range(new Uint8Array(0), undefined))
      this.#samples.pushBack({ atMs: Math.min(decode(key), this.#nowMs()), revision: decode(value) });
  }

  add(revision: number): void {
    const last = this.#samples.peekBack();
    if (last?.revision === revision) return;
    const atMs = Math.max(this.#nowMs(), last?.atMs ?? 0);
    this.#samples.pushBack({ atMs, revision });
    this.#keep(() => this.#table.put(encode(atMs), encode(revision)));
  }

  /** The revision that was current `ageMs` ago; 0 when unknown. Drops older samples. */
  currentBefore(ageMs: number): number {
    const untilMs = this.#nowMs() - ageMs;
    const isOutdated = (): boolean => this.#samples.size > 1 && this.#samples.at(1).atMs <= untilMs;
    const dropped: Sample[] = [];
    while (isOutdated()) dropped.push(must(this.#samples.popFront(), "there are two samples"));
    if (dropped.length > 0) this.#keep(() => dropped.forEach(({ atMs }) => this.#table.delete(encode(atMs))));
    const oldest = this.#samples.peekFront();
    return oldest !== undefined && oldest.atMs <= untilMs ? oldest.revision : 0;
  }

  /** A failed write only loses the sample at the next restart, so it does not stop compaction. */
  #keep(change: () => void): void {
    try {
      this.#storage.write(change);
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      this.#logger.log("warn", "could not store the age of a revision", { cause: error });
    }
  }
}

/** Eight bytes, big-endian, so that keys sort by time. */
function encode(value: number): Uint8Array {
  const bytes = new Uint8Array(8);
  new DataView(bytes.buffer).setBigUint64(0, BigInt(Math.floor(value)));
  return bytes;
}

function decode(bytes: Uint8Array): number {
  return Number(new DataView(bytes.buffer, bytes.byteOffset, 8).getBigUint64(0));
}
