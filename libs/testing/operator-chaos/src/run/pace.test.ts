// Proves that an operator which waits for a CPU uses up no patience, and that one which spins does not wait for ever.
import { expect, test } from "vitest";
import { Pace, type Tick } from "./pace.ts";

test.each<[string, Partial<Tick>, number, number]>([
  ["idle", {}, 100, 100],
  ["starved", { isBusy: true }, 0, 0],
  ["spinning on a fifth of a CPU", { isBusy: true, cpuMs: 5 }, 0, 20],
  ["asleep before its relist", { isAwaited: true }, 0, 100],
])("%s", (_, tick, quietMs, elapsedMs) => {
  const pace = new Pace();
  for (let count = 0; count < 4; count++)
    pace.tick({ lengthMs: 25, isBusy: false, isAwaited: false, cpuMs: 0, ...tick });
  expect(pace).toMatchObject({ quietMs, elapsedMs });
  pace.change();
  expect(pace).toMatchObject({ quietMs: 0, elapsedMs, longestPauseMs: quietMs });
});
