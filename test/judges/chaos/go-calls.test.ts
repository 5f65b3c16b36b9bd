// Proves that the checker of the Go client's calls finds what it must, and only from 3 s into a sickness.
import { expect, test } from "vitest";
import { checkGoCalls } from "../../../chaos/checkers/go-calls.ts";
import type { GoCall } from "../../../chaos/traffic/go-client.ts";

const sick = { fromMs: 1_000, toMs: 9_000 };

function call(beganMs: number, rest: Partial<GoCall> = {}): GoCall {
  return { kind: "put", beganMs, endedMs: beganMs + 50, watchedMs: beganMs + 60, ...rest };
}

const sound = [call(0), call(2_000, { error: "early", endedMs: 7_000 }), call(5_000), call(5_000, { kind: "sole" })];

test("a failure in the first seconds does not count", () => {
  expect(checkGoCalls(sound, sick)).toEqual({
    violations: [],
    healthyP99Ms: 50,
    p99Ms: 50,
    p99LimitMs: 150,
    watchLagMs: 10,
  });
});

test("calls during the warm-up do not raise the limit", () => {
  expect(checkGoCalls([call(-4_000, { endedMs: -3_100 }), ...sound], sick).p99LimitMs).toBe(150);
});

test.each([
  [call(4_000, { error: "late" }), "1 calls of the client that knows all members failed: late"],
  [
    call(1_500, { kind: "sole", error: "early" }),
    "1 calls of the client that knows only the sick member failed: early",
  ],
  [call(4_000, { watchedMs: 5_050 }), "a watch was 1000 ms behind"],
  [call(4_000, { watchedMs: 0 }), "a watch was Infinity ms behind"],
])("violation %#", (bad, text) => {
  expect(checkGoCalls([...sound, bad], sick).violations).toEqual([{ checker: "Go client", text }]);
});
