// Decides, from periodic samples of a process, how far its heap may grow and when it returns memory to the system.
// gc-tuning.ts takes the samples and applies the decisions. The package's README gives what each measure saves.

const mb = 1024 * 1024;

/** The sampling interval under load; a heap can fill within seconds. */
export const busySampleMs = 2_000;
const idleSampleMs = 10_000;
/** The CPU share between two samples below which the process counts as idle. */
const idleCpuShare = 0.05;
/** The same for a forced collection of a process that favors latency. A store member serves 100 writes a second with 5 %. */
const unusedCpuShare = 0.01;
/** The event loop's utilization is averaged over about this time. */
const utilizationWindowMs = 10_000;

/** A forced full collection pauses the process for about a millisecond per megabyte, so only a small heap gets one. */
const smallBytesMax = 64 * mb;
const largeBytesMin = 192 * mb;

/** An idle process is collected after either: the first follows a burst of work, and the second a slow build-up of garbage. */
const idleCollections = [
  { idleMsMin: 60_000, grownBytesMin: 8 * mb },
  { idleMsMin: 180_000, grownBytesMin: 2 * mb },
] as const;

/** The size up to which a semi-space may grow, below each utilization. Above these, and in a large heap, only V8's flag limits it. */
const semiSpaceLimits = [
  { utilizationBelow: 0.6, bytesMax: 4 * mb },
  { utilizationBelow: 0.75, bytesMax: 8 * mb },
  { utilizationBelow: 0.9, bytesMax: 16 * mb },
] as const;

/** The load is light below this utilization, without a long idle period, and for `lastsMs` after a time without a full collection. */
const lightLoad = { utilizationBelow: 0.6, idleMsBelow: 60_000, uncollectedMsMin: 8_000, lastsMs: 20_000 } as const;

/** A process is streaming if dead buffers have forced this many young collections between two samples. */
const streamingCollectionsMin = 4;

/** The elapsed time and the CPU time between two trims. A trim takes about half a millisecond for each megabyte it frees. */
const trimAfter = { elapsedMs: 10_000, cpuMs: 250 } as const;

/** The time between two full collections that release V8's pool of free pages. */
const releaseEveryMs = 60_000;

/** Selects how far the old generation may grow before the next full collection: by its size, unless the load is special. */
export type HeapMode = HeapSize | "streaming" | "light-load" | "low-latency";
type HeapSize = "small" | "medium" | "large";

export type HeapSample = {
  /** The time since the last sample. */
  readonly elapsedMs: number;
  /** The CPU time of all threads since the last sample. */
  readonly cpuMs: number;
  /** The share of `elapsedMs` in which the process had work: that of its event loop, or its CPU time (`isLoadCpuTime` in programs.ts). */
  readonly utilization: number;
  /** The size of the old generation, including garbage. */
  readonly oldBytes: number;
  /** The memory that the heap has allocated, plus external buffers. */
  readonly totalBytes: number;
  /** The capacity of one of the young generation's two halves. */
  readonly semiSpaceBytes: number;
  /** The young collections that dead buffers have forced since the last sample. */
  readonly streamingCollections: number;
};

/** The part of a sample that shows the start of a burst of work. */
type BurstSample = Pick<HeapSample, "semiSpaceBytes" | "streamingCollections">;

export type CollectionSample = BurstSample & {
  /** Whether the collection included the old generation. */
  readonly isFull: boolean;
};

export type HeapLimits = {
  readonly mode: HeapMode;
  /** Whether the young generation may double. */
  readonly mayGrowYoung: boolean;
  /** Whether V8's next full collection returns the heap's free pages to the system. */
  readonly shouldReleasePages: boolean;
};

export type HeapDecision = HeapLimits & {
  /** Whether to force a full collection now. */
  readonly shouldCollect: boolean;
  /** Whether to return malloc's free pages to the system now. */
  readonly shouldTrimMalloc: boolean;
  readonly nextSampleMs: number;
};

export class HeapPolicy {
  /** No memory is saved at the price of more or longer pauses, unless the process has next to no requests. */
  readonly #favorsLatency: boolean;
  /** How long the process has been idle, since the last forced collection at most. */
  #idleMs = 0;
  #meanUtilization = 0;
  /** The lowest `totalBytes` since the last forced collection; undefined before the first. */
  #lowestBytes: number | undefined;
  #lastOldBytes = 0;
  /** The time since the old generation last shrank. */
  #uncollectedMs = 0;
  #lightLoadLeftMs = 0;
  #sinceTrim = { elapsedMs: 0, cpuMs: 0 };
  #sinceReleaseMs = 0;

  constructor({ favorsLatency = false }: { readonly favorsLatency?: boolean } = {}) {
    this.#favorsLatency = favorsLatency;
  }

  decide(sample: HeapSample): HeapDecision {
    const { elapsedMs, cpuMs, utilization, oldBytes } = sample;
    const isIdle = cpuMs < elapsedMs * idleCpuShare;
    const isUnused = this.#favorsLatency ? cpuMs < elapsedMs * unusedCpuShare : isIdle;
    this.#idleMs = isUnused ? this.#idleMs + elapsedMs : 0;
    this.#sinceReleaseMs += elapsedMs;
    this.#meanUtilization += (utilization - this.#meanUtilization) * Math.min(1, elapsedMs / utilizationWindowMs);

    const size = sizeOf(oldBytes);
    const shouldCollect = size === "small" && this.#isCollectionDue(sample);
    this.#trackLowestBytes(sample, shouldCollect);
    if (shouldCollect) this.#idleMs = 0;
    const isLoadLight = this.#isLoadLight(sample) && !shouldCollect && !this.#favorsLatency;
    const isStreaming = sample.streamingCollections >= streamingCollectionsMin;
    return {
      mode: modeOf(size, { isLoadLight, isStreaming, favorsLatency: this.#favorsLatency }),
      mayGrowYoung: this.#mayGrowYoung(size, sample),
      shouldReleasePages: !isIdle && !this.#favorsLatency && this.#isReleaseDue(size),
      // Beside a large heap, a trim would pause the process for too long.
      shouldTrimMalloc: size !== "large" && (this.#isTrimDue(sample) || shouldCollect),
      shouldCollect,
      nextSampleMs: isIdle ? idleSampleMs : busySampleMs,
    };
  }

  /**
   * Updates the limits between two samples. Any collection may resize the young generation: V8 shrinks it when a burst of
   * work begins after a pause, and can then double it several times before the next sample.
   */
  afterCollection({ mode, shouldReleasePages }: HeapLimits, sample: CollectionSample): HeapLimits {
    if (shouldReleasePages && sample.isFull) this.#sinceReleaseMs = 0;
    const size = sizeOf(this.#lastOldBytes);
    const isStreaming = sample.streamingCollections >= streamingCollectionsMin;
    return {
      mode: isStreaming && size === "small" ? "streaming" : mode,
      mayGrowYoung: this.#mayGrowYoung(size, sample),
      shouldReleasePages: shouldReleasePages && !sample.isFull,
    };
  }

  /** The first collection frees the garbage of the start, as soon as the process is idle. */
  #isCollectionDue({ totalBytes }: HeapSample): boolean {
    if (this.#lowestBytes === undefined) return this.#idleMs > 0;
    const grownBytes = totalBytes - this.#lowestBytes;
    return idleCollections.some(
      ({ idleMsMin, grownBytesMin }) => this.#idleMs >= idleMsMin && grownBytes >= grownBytesMin,
    );
  }

  #trackLowestBytes({ totalBytes }: HeapSample, isCollecting: boolean): void {
    if (isCollecting) this.#lowestBytes = totalBytes;
    else if (this.#lowestBytes !== undefined) this.#lowestBytes = Math.min(this.#lowestBytes, totalBytes);
  }

  /**
   * A process under a light, steady load is never idle, and would fill all of its headroom with garbage. It can do with
   * less for as long as its full collections are rare.
   */
  #isLoadLight({ elapsedMs, oldBytes }: HeapSample): boolean {
    this.#uncollectedMs = oldBytes < this.#lastOldBytes ? 0 : this.#uncollectedMs + elapsedMs;
    this.#lastOldBytes = oldBytes;
    const { utilizationBelow, idleMsBelow, uncollectedMsMin, lastsMs } = lightLoad;
    this.#lightLoadLeftMs = this.#uncollectedMs >= uncollectedMsMin ? lastsMs : this.#lightLoadLeftMs - elapsedMs;
    return this.#meanUtilization < utilizationBelow && this.#idleMs < idleMsBelow && this.#lightLoadLeftMs > 0;
  }

  /**
   * V8 doubles the young generation whenever its size in survivors has added up, however long that took. So any steady
   * load would take it to its maximum, which pays only in a busy process.
   */
  #mayGrowYoung(size: HeapSize, { semiSpaceBytes }: BurstSample): boolean {
    if (size === "large" || this.#favorsLatency) return true;
    const limit = semiSpaceLimits.find(({ utilizationBelow }) => this.#meanUtilization < utilizationBelow);
    return limit === undefined || 2 * semiSpaceBytes <= limit.bytesMax;
  }

  /**
   * V8 13 pools the pages that a collection frees, and releases them only in a collection that is meant to reduce memory. A
   * process that is never idle would keep the largest heap that it has ever had. A busy one needs its pages again soon.
   */
  #isReleaseDue(size: HeapSize): boolean {
    const isBusy = this.#meanUtilization >= lightLoad.utilizationBelow;
    return size !== "large" && !isBusy && this.#sinceReleaseMs >= releaseEveryMs;
  }

  /**
   * Buffers and the compiler's scratch memory come from malloc. glibc returns only the free end of an arena to the
   * system, so a process would keep the most that it has ever needed.
   */
  #isTrimDue({ elapsedMs, cpuMs }: HeapSample): boolean {
    const since = { elapsedMs: this.#sinceTrim.elapsedMs + elapsedMs, cpuMs: this.#sinceTrim.cpuMs + cpuMs };
    const isDue = since.elapsedMs >= trimAfter.elapsedMs && since.cpuMs >= trimAfter.cpuMs;
    this.#sinceTrim = isDue ? { elapsedMs: 0, cpuMs: 0 } : since;
    return isDue;
  }
}

function sizeOf(oldBytes: number): HeapSize {
  return oldBytes < smallBytesMax ? "small" : oldBytes < largeBytesMin ? "medium" : "large";
}

function modeOf(
  size: HeapSize,
  load: Readonly<Record<"isLoadLight" | "isStreaming" | "favorsLatency", boolean>>,
): HeapMode {
  if (size === "small" && load.isStreaming) return "streaming";
  if (size === "small" && load.favorsLatency) return "low-latency";
  if (size !== "large" && load.isLoadLight) return "light-load";
  return size;
}
