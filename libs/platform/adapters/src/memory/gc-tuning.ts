// GC tuning: samples the heap periodically and applies the decisions of heap-policy.ts to V8.
import { randomInt } from "node:crypto";
import { constants, performance, type PerformanceEntry, PerformanceObserver } from "node:perf_hooks";
import { getHeapSpaceStatistics, getHeapStatistics } from "node:v8";
import { optionalLibcFunction } from "../node/libc-function.ts";
import { busySampleMs, type HeapLimits, type HeapMode, HeapPolicy, type HeapSample } from "./heap-policy.ts";
import {
  bufferBytes,
  favorsLatency,
  isLoadCpuTime,
  resetStreamingCollections,
  streamingCollections,
} from "./tune-program.ts";
import { collectAll, isGcTuningOn, setV8Flags } from "./v8.ts";

const mallocTrim = optionalLibcFunction("int malloc_trim(size_t)");

const buffersCounted = "--external-memory-accounted-in-global-limit";
const buffersApart = "--no-external-memory-accounted-in-global-limit";
const flagsOf: Readonly<Record<HeapMode, readonly string[]>> = {
  // V8 would leave a small heap only a few megabytes of headroom.
  small: ["--heap-growing-percent=100", buffersApart],
  // Store members allocate alike. With the same headroom, a quorum would collect at the same moment again and again.
  "low-latency": [`--heap-growing-percent=${randomInt(125, 200)}`, buffersApart],
  // Buffers use up the headroom too, so large values would cause a full collection after every few megabytes.
  streaming: ["--heap-growing-percent=200", buffersApart],
  "light-load": ["--heap-growing-percent=30", buffersApart],
  medium: ["--heap-growing-percent=50", buffersApart],
  // V8 runs a full collection for every 64 MB of buffers, unless they count as growth of the heap. In a smaller heap,
  // counting them would let garbage grow to many times its size.
  large: ["--heap-growing-percent=100", buffersCounted],
};

/** With V8's default of 920, the optimizing compiler takes up to a third of a busy service's CPU time for minutes. */
const inliningFlag = "--max-inlined-bytecode-size-cumulative=350";

/** Runs for the life of the process. Call it after startup, because changing V8 flags invalidates the compile cache. */
export function startGcTuning(): void {
  if (!isGcTuningOn()) return;
  const policy = new HeapPolicy({ favorsLatency: favorsLatency() });
  let applied: HeapLimits = { mode: "small", mayGrowYoung: true, shouldReleasePages: false };
  setV8Flags([...flagsOf[applied.mode], inliningFlag]);
  const apply = (limits: HeapLimits): void => {
    changeFlags(applied, limits);
    applied = limits;
  };

  new PerformanceObserver((list) => {
    const isFull = list.getEntries().some(isFullCollection);
    const { semiSpaceBytes } = youngGeneration();
    apply(policy.afterCollection(applied, { isFull, semiSpaceBytes, streamingCollections: streamingCollections() }));
  }).observe({ entryTypes: ["gc"] });

  const decideAfter = (elapsedMs: number): void => {
    const takeSample = startSample(elapsedMs);
    setTimeout(() => {
      const decision = policy.decide(takeSample());
      apply(decision);
      if (decision.shouldCollect) collectAll();
      if (decision.shouldTrimMalloc) mallocTrim()?.(0);
      decideAfter(decision.nextSampleMs);
    }, elapsedMs).unref();
  };
  decideAfter(busySampleMs);
}

function changeFlags(from: HeapLimits, to: HeapLimits): void {
  if (to.mode !== from.mode) setV8Flags(flagsOf[to.mode]);
  if (to.mayGrowYoung !== from.mayGrowYoung) setV8Flags([`--semi-space-growth-factor=${to.mayGrowYoung ? 2 : 1}`]);
  // In memory saver mode, V8 still marks incrementally. A forced collection can pause a loaded service for a second.
  if (to.shouldReleasePages !== from.shouldReleasePages)
    setV8Flags([to.shouldReleasePages ? "--memory-saver-mode" : "--no-memory-saver-mode"]);
}

function isFullCollection(entry: PerformanceEntry & { readonly detail?: { readonly kind: number } }): boolean {
  return entry.detail?.kind === constants.NODE_PERFORMANCE_GC_MAJOR;
}

/** Starts to measure the load. Call the result after `elapsedMs`. */
function startSample(elapsedMs: number): () => HeapSample {
  resetStreamingCollections();
  const cpuAtStart = process.cpuUsage();
  const loopAtStart = performance.eventLoopUtilization();
  return () => {
    const { system, user } = process.cpuUsage(cpuAtStart);
    const heap = getHeapStatistics();
    const { usedBytes: youngBytes, semiSpaceBytes } = youngGeneration();
    const cpuMs = (user + system) / 1_000;
    return {
      elapsedMs,
      cpuMs,
      utilization: isLoadCpuTime() ? cpuMs / elapsedMs : performance.eventLoopUtilization(loopAtStart).utilization,
      oldBytes: heap.used_heap_size - youngBytes,
      totalBytes: heap.total_physical_size + bufferBytes(),
      semiSpaceBytes,
      streamingCollections: streamingCollections(),
    };
  };
}

function youngGeneration(): { readonly usedBytes: number; readonly semiSpaceBytes: number } {
  const space = getHeapSpaceStatistics().find(({ space_name }) => space_name === "new_space");
  const usedBytes = space?.space_used_size ?? 0;
  return { usedBytes, semiSpaceBytes: usedBytes + (space?.space_available_size ?? 0) };
}
