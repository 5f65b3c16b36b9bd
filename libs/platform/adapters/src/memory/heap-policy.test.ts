// Proves that a collection is forced after startup and after load, never during load, that garbage does not accumulate
// over an idle week, and that the heap's limits follow the load, also in a process that waits for a core.
import { expect, test } from "vitest";
import { type HeapDecision, HeapPolicy, type HeapSample } from "./heap-policy.ts";

const mb = 1024 * 1024;
const idle = (totalMb: number, oldMb = 20): HeapSample => ({
  elapsedMs: 10_000,
  cpuMs: 50,
  utilization: 0.005,
  oldBytes: oldMb * mb,
  totalBytes: totalMb * mb,
  semiSpaceBytes: mb,
  streamingCollections: 0,
});
const busy = (totalMb: number): HeapSample => ({ ...idle(totalMb), cpuMs: 4_000, utilization: 0.4 });
const times = (count: number, sample: HeapSample): HeapSample[] => Array.from({ length: count }, () => sample);

function decisionsOn(samples: readonly HeapSample[]): HeapDecision[] {
  const policy = new HeapPolicy();
  return samples.map((sample) => policy.decide(sample));
}

/** The indexes of the samples at which a collection is forced. */
function collectionsOn(samples: readonly HeapSample[]): number[] {
  return decisionsOn(samples).flatMap(({ shouldCollect }, i) => (shouldCollect ? [i] : []));
}

test("the garbage of the start is collected once, when the process is first idle", () => {
  expect(collectionsOn([busy(60), busy(60), { ...idle(60), elapsedMs: 2_000 }, ...times(100, idle(25))])).toEqual([2]);
});

test("a collection follows a minute of idling, not a pause between bursts, and is not repeated for what survives", () => {
  const bursts = [busy(200), ...times(5, idle(200)), busy(200)];
  expect(collectionsOn([idle(60), idle(25), ...bursts, ...times(50, idle(200))])).toEqual([0, 14]);
});

test("a little garbage is collected after a longer idle period", () => {
  expect(collectionsOn([idle(60), idle(25), ...times(50, idle(30))])).toEqual([0, 18]);
});

test("a heap that is not small gets no forced collection", () => {
  expect(decisionsOn(times(50, idle(400, 100))).at(-1)?.mode).toBe("medium");
  expect(decisionsOn(times(50, idle(400, 300))).at(-1)?.mode).toBe("large");
  expect(collectionsOn([...times(50, idle(400, 100)), ...times(50, idle(400, 300))])).toEqual([]);
});

test("a small heap gets more headroom only while buffers stream through it", () => {
  const streaming = { ...busy(60), streamingCollections: 5 };
  const decisions = decisionsOn([busy(60), streaming, { ...streaming, oldBytes: 100 * mb }, busy(60)]);
  expect(decisions.map(({ mode }) => mode === "streaming")).toEqual([false, true, false, false]);
});

test("garbage that gathers in an idle week stays within bounds", () => {
  const policy = new HeapPolicy();
  let totalMb = 25;
  let peakMb = 0;
  for (let i = 0; i < 7 * 8_640; i++) {
    totalMb = policy.decide(idle(totalMb)).shouldCollect ? 25 : totalMb + 0.05;
    peakMb = Math.max(peakMb, totalMb);
  }
  expect(peakMb).toBeLessThan(42);
});

test.for([
  { when: "under a light load", cpuMs: 500, utilization: 0.05, oldMb: 20, reachesMb: 4 },
  { when: "under a moderate load", cpuMs: 7_000, utilization: 0.7, oldMb: 100, reachesMb: 8 },
  { when: "in a busy process", cpuMs: 10_000, utilization: 0.95, oldMb: 20, reachesMb: 64 },
  { when: "in a busy process that waits for a core", cpuMs: 2_000, utilization: 0.95, oldMb: 20, reachesMb: 64 },
  { when: "in a large heap", cpuMs: 500, utilization: 0.05, oldMb: 300, reachesMb: 64 },
])("$when, the semi-space grows to $reachesMb MB", ({ cpuMs, utilization, oldMb, reachesMb }) => {
  const policy = new HeapPolicy();
  const sample = { ...idle(400, oldMb), cpuMs, utilization };
  let sizeMb = 1;
  while (sizeMb < 64 && policy.decide({ ...sample, semiSpaceBytes: sizeMb * mb }).mayGrowYoung) sizeMb *= 2;
  expect(sizeMb).toBe(reachesMb);
});

test("a burst of a few seconds does not enlarge the young generation", () => {
  const burst = { ...idle(60), elapsedMs: 2_000, cpuMs: 2_000, utilization: 1, semiSpaceBytes: 4 * mb };
  expect(decisionsOn(times(4, burst)).some(({ mayGrowYoung }) => mayGrowYoung)).toBe(false);
});

test.for([
  { when: "every 10 s under load", sample: { ...busy(60), elapsedMs: 2_000, cpuMs: 2_000 }, at: [4, 9] },
  { when: "after the start and then rarely when idle", sample: { ...idle(25), cpuMs: 30 }, at: [0, 8] },
  { when: "never beside a large heap", sample: { ...idle(400, 300), cpuMs: 9_000 }, at: [] },
])("malloc is trimmed $when", ({ sample, at }) => {
  expect(decisionsOn(times(10, sample)).flatMap(({ shouldTrimMalloc }, i) => (shouldTrimMalloc ? [i] : []))).toEqual(
    at,
  );
});

test.for([
  { when: "a light load fills it slowly", cpuMs: 200, utilization: 0.1, cycle: 15, isLight: true },
  { when: "it is collected every few seconds", cpuMs: 200, utilization: 0.1, cycle: 4, isLight: false },
  { when: "the process is busy", cpuMs: 1_500, utilization: 0.75, cycle: 100, isLight: false },
  { when: "the process is busy and waits for a core", cpuMs: 200, utilization: 1, cycle: 100, isLight: false },
  { when: "the process is idle", cpuMs: 10, utilization: 0.005, cycle: 100, isLight: false },
])("a heap gets less headroom when $when: $isLight", ({ cpuMs, utilization, cycle, isLight }) => {
  const samples = Array.from({ length: 60 }, (_, i) => ({
    ...idle(60, 62 + (i % cycle) / 4),
    elapsedMs: 2_000,
    cpuMs,
    utilization,
  }));
  const modes = decisionsOn(samples).map(({ mode }) => mode === "light-load");
  expect(modes.slice(40)).toEqual(Array(20).fill(isLight));
});

test("between two samples, a burst raises the limits, and the young generation stops at its own", () => {
  const policy = new HeapPolicy();
  policy.decide(idle(25));
  const tight = { mode: "light-load", mayGrowYoung: false, shouldReleasePages: false } as const;
  const calm = { isFull: false, semiSpaceBytes: 4 * mb, streamingCollections: 3 };
  expect(policy.afterCollection(tight, calm)).toEqual(tight);
  const raised = policy.afterCollection(tight, { ...calm, semiSpaceBytes: mb, streamingCollections: 4 });
  expect(raised).toEqual({ ...tight, mode: "streaming", mayGrowYoung: true });
  expect(policy.afterCollection(raised, calm)).toEqual({ ...tight, mode: "streaming" });
  policy.decide(idle(150, 100));
  expect(policy.afterCollection(tight, { ...calm, streamingCollections: 4 })).toEqual(tight);
});

test("under a light load, one full collection a minute releases the heap's free pages", () => {
  const policy = new HeapPolicy();
  const minute = () => times(6, busy(60)).map((sample) => policy.decide(sample).shouldReleasePages);
  expect(minute()).toEqual([false, false, false, false, false, true]);
  const young = { isFull: false, semiSpaceBytes: mb, streamingCollections: 0 };
  const waiting = policy.afterCollection(policy.decide(busy(60)), young);
  expect(waiting.shouldReleasePages).toBe(true);
  expect(policy.afterCollection(waiting, { ...young, isFull: true }).shouldReleasePages).toBe(false);
  expect(minute()).toEqual([false, false, false, false, false, true]);
});

test.for([
  { name: "an idle process", sample: idle(60) },
  { name: "a busy process", sample: { ...busy(60), utilization: 0.7 } },
  { name: "a large heap", sample: { ...busy(400), oldBytes: 300 * mb } },
])("the full collections of $name keep the free pages", ({ sample }) => {
  expect(decisionsOn(times(30, sample)).filter(({ shouldReleasePages }) => shouldReleasePages)).toEqual([]);
});

test("a process that favors latency saves no memory under a light load, and is collected only when it is unused", () => {
  const light: HeapSample = { ...idle(60), cpuMs: 300, utilization: 0.03, semiSpaceBytes: 4 * mb };
  const samples = [...times(30, light), ...times(30, { ...light, cpuMs: 1_000, utilization: 0.1 }), idle(60)];
  const saves = (decision: HeapDecision): boolean[] => [
    decision.shouldCollect,
    decision.shouldReleasePages,
    decision.mode === "light-load",
    !decision.mayGrowYoung,
  ];
  const usual = decisionsOn(samples.slice(0, -1)).map(saves);
  for (let measure = 0; measure < 4; measure++) expect(usual.map((one) => one[measure])).toContain(true);
  const policy = new HeapPolicy({ favorsLatency: true });
  const decisions = samples.map((sample) => policy.decide(sample));
  expect(decisions.slice(0, -1).flatMap(saves)).not.toContain(true);
  expect(decisions.at(-1)?.shouldCollect).toBe(true);
});

test.for([
  { name: "a small heap", sample: busy(60), mode: "low-latency" },
  { name: "streaming buffers", sample: { ...busy(60), streamingCollections: 5 }, mode: "streaming" },
  { name: "a medium heap", sample: { ...busy(200), oldBytes: 100 * mb }, mode: "medium" },
])("with $name, a process that favors latency is in the mode $mode", ({ sample, mode }) => {
  expect(new HeapPolicy({ favorsLatency: true }).decide(sample).mode).toBe(mode);
});
