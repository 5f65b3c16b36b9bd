// Proves when a write waits for earlier ones, and that the wait is bounded.
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { writeBatch } from "./limits.ts";
import { WriteBatches } from "./write-batches.ts";

/** Starts a write every `everyMs`, each of which takes its duration, and returns when they were sent. */
async function sendTimes(everyMs: number, durationsMs: readonly number[], outcome = "resolve"): Promise<number[]> {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const batches = new WriteBatches(clock);
  const startMs = clock.monoMs();
  const sent: number[] = [];
  for (const durationMs of durationsMs) {
    const write = () =>
      new Promise<void>((resolve, reject) => {
        sent.push(clock.monoMs() - startMs);
        clock.after(durationMs, () => (outcome === "resolve" ? resolve() : reject(new Error("failed"))));
      });
    batches.run(write).catch(() => undefined);
    await clock.advance(everyMs);
  }
  await clock.advance(100);
  return sent;
}

test("one write after another never waits", async () => {
  expect(await sendTimes(3, [2, 2, 2])).toEqual([0, 3, 6]);
});

test.each(["resolve", "reject"])("writes leave together when those in flight %s", async (outcome) => {
  expect(await sendTimes(2, [5, 5, 5, 5], outcome)).toEqual([0, 5, 5, 10]);
});

test("a write that hangs delays the others once", async () => {
  expect(await sendTimes(15, [10_000, 1, 1])).toEqual([0, writeBatch.intervalMs, 30]);
});

test("a full batch does not wait", async () => {
  const durations = Array.from({ length: writeBatch.sizeMax + 2 }, () => 5);
  expect((await sendTimes(0, durations)).slice(-2)).toEqual([0, writeBatch.intervalMs]);
});

test("a steady stream of independent writes leaves about once per interval", async () => {
  const sent = await sendTimes(
    3,
    Array.from({ length: 200 }, () => 8),
  );
  expect(new Set(sent).size).toBeLessThan(600 / writeBatch.intervalMs + 5);
  expect(Math.max(...sent.map((ms, i) => ms - 3 * i))).toBeLessThanOrEqual(writeBatch.intervalMs);
});

test.each([1, 4, 8, 32])("%i writers that wait for their responses keep their rate", async (writers) => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const batches = new WriteBatches(clock);
  let done = 0;
  const writer = async () => {
    for (let i = 0; i < 50; i++, done++) await batches.run(() => new Promise<void>((end) => void clock.after(2, end)));
  };
  for (let i = 0; i < writers; i++) void writer();
  await clock.advance(101);
  expect(done).toBeGreaterThanOrEqual(49 * writers);
});
