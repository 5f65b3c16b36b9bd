// Proves how stale the database size used for the quota may be.
import { expect, test } from "vitest";
import { quotaCacheMs } from "./limits.ts";
import { Quota } from "./quota.ts";

test("a full database is noticed soon, and room at once", () => {
  let [nowMs, usedBytes] = [0, 10];
  const state = { liveBytes: 0, sizes: () => ({ totalBytes: usedBytes, usedBytes, liveBytes: 0, keys: 0 }) };
  const quota = new Quota({ clock: { monoMs: () => nowMs }, state, bytesMax: 100 });
  expect(quota.exceeded).toBe(false);
  usedBytes = 200;
  nowMs += quotaCacheMs;
  expect(quota.exceeded).toBe(true);
  usedBytes = 50;
  expect(quota.exceeded).toBe(false);
});
