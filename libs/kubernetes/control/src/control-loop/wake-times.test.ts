// Tests that a key wakes at its time of the wall clock, however that clock steps meanwhile. Virtual time.
import { createPrng } from "@keelson/base";
import { createVirtualClock } from "@keelson/sim";
import { describe, expect, it } from "vitest";
import { clockCheckMs } from "./limits.ts";
import { WakeTimes } from "./wake-times.ts";
import { WorkQueue } from "./work-queue.ts";

const hourMs = 3_600_000;

function world() {
  const time = createVirtualClock(() => Promise.resolve());
  let errorMs = 0;
  const clock = { ...time, wallMs: () => time.wallMs() + errorMs };
  const queue = new WorkQueue(clock, createPrng("queue"));
  return { clock, queue, wakeTimes: new WakeTimes(clock, queue), step: (ms: number) => void (errorMs += ms) };
}

describe("WakeTimes", () => {
  it("wakes a key that was scheduled while the clock was behind, once the clock is corrected", async () => {
    const { clock, queue, wakeTimes, step } = world();
    const atMs = clock.wallMs() + 5_000;
    step(-24 * hourMs);
    wakeTimes.set("job", atMs);
    await clock.advance(2 * clockCheckMs);
    expect(queue.depth).toBe(0);
    step(24 * hourMs);
    await clock.advance(clockCheckMs + 1);
    expect(queue.depth).toBe(1);
  });

  it("shortens a timer by each step, and by no more", async () => {
    const { clock, queue, wakeTimes, step } = world();
    wakeTimes.set("cronjob", clock.wallMs() + 5 * hourMs);
    for (let i = 0; i < 2; i++) {
      step(hourMs);
      await clock.advance(hourMs);
    }
    await clock.advance(hourMs - 1);
    expect(queue.depth).toBe(0);
    await clock.advance(1);
    expect(queue.depth).toBe(1);
  });

  it("leaves a key alone whose last plan asked for no time", async () => {
    const { clock, queue, wakeTimes, step } = world();
    wakeTimes.set("done", clock.wallMs() + hourMs);
    wakeTimes.forget("done");
    step(hourMs);
    await clock.advance(2 * clockCheckMs);
    expect(queue.depth).toBe(0);
  });
});
