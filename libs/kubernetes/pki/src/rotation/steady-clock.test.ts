// Proves that the steady clock follows a correct wall clock, catches up after downtime, and ignores jumps.
import { expect, test } from "vitest";
import { dayMs } from "../x509.ts";
import { advanceSteadyTime } from "./steady-clock.ts";

test.each([
  ["a correct clock", 1_001, 11, 1_001],
  ["a day of uptime after a month off", 1_030, 1, 1_030],
  ["a start with the clock 300 days ahead", 1_300, 0, 1_000],
  ["a week with the clock ten years ahead", 4_650, 17, 1_007],
  ["a clock at 1970", 0, 11, 1_000],
])("%s", (_name, wallDay, uptimeDays, steadyDay) => {
  const last = { steadyMs: 1_000 * dayMs, uptimeMs: 10 * dayMs };
  const now = advanceSteadyTime(last, { wallMs: wallDay * dayMs, uptimeMs: uptimeDays * dayMs });
  expect(now.steadyMs).toBe(steadyDay * dayMs);
});
