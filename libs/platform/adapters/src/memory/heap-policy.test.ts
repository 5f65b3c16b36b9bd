// Proves that memory is released after startup and after load, never during load, and that garbage does not accumulate
// over an idle week.
import { expect, test } from "vitest";
import { type HeapSample, HeapPolicy } from "./heap-policy.ts";

const mb = 1024 * 1024;
const rest = (held: number, old = 20): HeapSample => ({
  passedMs: 10_000,
  busyMs: 50,
  oldBytes: old * mb,
  heldBytes: held * mb,
});
const work = (held: number): HeapSample => ({ ...rest(held), busyMs: 4_000 });
const times = (count: number, look: HeapSample): HeapSample[] => Array.from({ length: count }, () => look);

/** The samples at which memory is released. */
function givenBack(looks: readonly HeapSample[]): number[] {
  const policy = new HeapPolicy();
  return looks.flatMap((look, i) => (policy.look(look).giveBack ? [i] : []));
}

test("what the start left goes at the first rest, and then nothing is done", () => {
  expect(givenBack([work(60), work(60), { ...rest(60), passedMs: 2_000 }, ...times(100, rest(25))])).toEqual([2]);
});

test("a pause between two bursts is no rest, a minute is, and what stays then is not asked for again", () => {
  const bursts = [work(200), ...times(5, rest(200)), work(200)];
  expect(givenBack([rest(60), rest(25), ...bursts, ...times(50, rest(200))])).toEqual([0, 14]);
});

test("a little garbage goes after a longer rest", () => {
  expect(givenBack([rest(60), rest(25), ...times(50, rest(30))])).toEqual([0, 18]);
});

test("a heap that is not small is left to V8", () => {
  expect(new HeapPolicy().look(rest(400, 100))).toMatchObject({ size: "medium", giveBack: false });
  expect(new HeapPolicy().look(rest(400, 300))).toMatchObject({ size: "large", giveBack: false });
});

test("a small heap gets more headroom only while buffers stream through it", () => {
  const looks = [work(60), { ...work(60), youngCollections: 5 }, { ...rest(400, 100), youngCollections: 5 }, work(60)];
  const policy = new HeapPolicy();
  expect(looks.map((look) => policy.look(look).isStreaming)).toEqual([false, true, false, false]);
});

test("garbage that gathers in a week at rest stays within bounds", () => {
  const policy = new HeapPolicy();
  let [held, most] = [25, 0];
  for (let look = 0; look < 7 * 8_640; look++) {
    held = policy.look(rest(held)).giveBack ? 25 : held + 0.05;
    most = Math.max(most, held);
  }
  expect(most).toBeLessThan(42);
});

test.for([
  { busyMs: 500, old: 20, reaches: 4 },
  { busyMs: 4_500, old: 100, reaches: 8 },
  { busyMs: 8_000, old: 20, reaches: 64 },
  { busyMs: 500, old: 300, reaches: 64 },
])("busy for $busyMs ms in 10 s, with $old MB, the semi-space grows to $reaches MB", ({ busyMs, old, reaches }) => {
  const policy = new HeapPolicy();
  let size = 1;
  while (size < 64 && policy.look({ ...rest(400, old), busyMs, semiSpaceBytes: size * mb }).mayGrowYoung) size *= 2;
  expect(size).toBe(reaches);
});

test.for([
  { when: "every 10 s under load", look: { ...work(60), passedMs: 2_000, busyMs: 2_000 }, at: [4, 9] },
  { when: "after the start and then rarely at rest", look: { ...rest(25), busyMs: 30 }, at: [0, 8] },
  { when: "never beside a large heap", look: { ...rest(400, 300), busyMs: 9_000 }, at: [] },
])("malloc is trimmed $when", ({ look, at }) => {
  const policy = new HeapPolicy();
  expect(times(10, look).flatMap((one, i) => (policy.look(one).trimsMalloc ? [i] : []))).toEqual(at);
});

test.for([
  { when: "a trickle of work fills it slowly", busyMs: 200, cycle: 15, isTrickling: true },
  { when: "it is collected every few seconds", busyMs: 200, cycle: 4, isTrickling: false },
  { when: "the process is busy", busyMs: 1_500, cycle: 100, isTrickling: false },
  { when: "the process is idle", busyMs: 10, cycle: 100, isTrickling: false },
])("a heap gets less headroom when $when: $isTrickling", ({ busyMs, cycle, isTrickling }) => {
  const policy = new HeapPolicy();
  const looks = Array.from({ length: 60 }, (_, i) => ({ ...rest(60, 62 + (i % cycle) / 4), passedMs: 2_000, busyMs }));
  expect(looks.map((look) => policy.look(look).isTrickling).slice(40)).toEqual(Array(20).fill(isTrickling));
});
