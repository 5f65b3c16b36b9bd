// Tests that other work runs in a plan's pauses, and that a plan without pauses stays synchronous.
import { expect, test } from "vitest";
import { runYielding } from "./run-yielding.ts";

const clock = { soon: (callback: () => void) => void setImmediate(callback) };

function* steps(log: string[], count: number) {
  for (let step = 0; step < count; step++) {
    log.push(`step ${step}`);
    setImmediate(() => log.push("other"));
    yield undefined;
  }
  if (log[0] === "fail") throw new Error("failed");
  return "result";
}

test("work without a pause returns at once", () => {
  expect(runYielding(steps([], 0), clock)).toBe("result");
});

test("other work runs in each pause", async () => {
  const log: string[] = [];
  expect(await runYielding(steps(log, 2), clock)).toBe("result");
  expect(log).toEqual(["step 0", "other", "step 1", "other"]);
});

test("an error after a pause rejects", async () => {
  await expect(runYielding(steps(["fail"], 1), clock)).rejects.toThrow("failed");
});
