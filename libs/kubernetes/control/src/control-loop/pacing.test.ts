// Tests that only a key with consistently slow plans is delayed, and that the delay is bounded.
import { expect, test } from "vitest";
import { Pacing } from "./pacing.ts";

test.each([
  ["quick plans", [1, 1, 1], 0],
  ["one slow plan", [1, 80], 0],
  ["slow plans", [10, 10], 190],
  ["a slower one among them", [10, 100], 100],
  ["very slow plans", [200, 200], 800],
  ["a quick one after them", [10, 10, 1], 0],
])("%s", (_what, plansMs, pauseMs) => {
  const pacing = new Pacing();
  let nowMs = 0;
  for (const tookMs of plansMs) pacing.planned("default/web", { beganMs: nowMs, endedMs: (nowMs += tookMs) });
  expect([pacing.pauseMs("default/web", nowMs), pacing.pauseMs("default/other", nowMs)]).toEqual([pauseMs, 0]);
});
