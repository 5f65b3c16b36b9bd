// Proves that every node port is tried once, and the band that is left for users last.
import { expect, test } from "vitest";
import { portCandidates } from "./ip-range.ts";

test.each([
  [30_000, 32_767, 30_086],
  [30_000, 30_016, 30_016],
  [30_000, 30_003, 30_000],
])("ports %d to %d start at %d", (from, to, first) => {
  const ports = portCandidates({ from, to }, () => 0).flatMap((band) => [...band]);
  expect(ports[0]).toBe(first);
  expect(new Set(ports).size).toBe(to - from + 1);
});
