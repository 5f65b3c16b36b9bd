// Tests that frequent renewals proceed in batches, that rare ones do not wait, and that none waits beyond the window.
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { nodeLeaseBatch } from "../limits.ts";
import { NodeLeaseBatches } from "./node-lease-batches.ts";

/** For each renewal, when it proceeded and how long it had waited. */
async function renew(gapsMs: readonly number[]) {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const batches = new NodeLeaseBatches(clock);
  const proceeded: { atMs: number; waitedMs: number }[] = [];
  for (const gapMs of gapsMs) {
    const arrivedMs = clock.monoMs();
    void batches.join().then(() => proceeded.push({ atMs: clock.monoMs(), waitedMs: clock.monoMs() - arrivedMs }));
    await clock.advance(gapMs);
  }
  await clock.advance(nodeLeaseBatch.windowMs);
  expect(proceeded).toHaveLength(gapsMs.length);
  return proceeded;
}

const every = (gapMs: number, count: number) => Array.from({ length: count }, () => gapMs);

test("the renewals of 500 nodes do not wait", async () => {
  expect((await renew(every(20, 100))).filter(({ waitedMs }) => waitedMs > 0)).toEqual([]);
});

test.each([1, 2, 5])("renewals that are %i ms apart proceed in batches, within the window", async (gapMs) => {
  const proceeded = await renew(every(gapMs, 400));
  expect(new Set(proceeded.map(({ atMs }) => atMs)).size).toBeLessThan(50);
  expect(Math.max(...proceeded.map(({ waitedMs }) => waitedMs))).toBeLessThanOrEqual(nodeLeaseBatch.windowMs);
});

test("a full batch does not wait for the end of the window", async () => {
  const proceeded = await renew(every(0, nodeLeaseBatch.sizeMin + 2 * nodeLeaseBatch.sizeMax));
  expect(proceeded.filter(({ waitedMs }) => waitedMs > 0)).toEqual([]);
});

test("renewals stop waiting when they become rare again", async () => {
  const proceeded = await renew([...every(2, 100), ...every(20, 50)]);
  expect(proceeded.slice(-40).filter(({ waitedMs }) => waitedMs > 0)).toEqual([]);
});
