// Proves that only a lasting error ends an API server's start.
import { AppError } from "@keelson/base";
import { expect, test } from "vitest";
import { retryStartStep } from "./retry-start-step.ts";

function startAfter(errors: readonly AppError[], { stopped = false } = {}): Promise<string> {
  const left = [...errors];
  const world = { scope: { stopped, sleep: async () => undefined }, telemetry: { logger: { log: () => undefined } } };
  return retryStartStep(world as unknown as Parameters<typeof retryStartStep>[0], async () => {
    const error = left.shift();
    if (error !== undefined) throw error;
    return "started";
  });
}

const unavailable = new AppError("store.unavailable", "no leader", { retryable: true });
const uncertain = new AppError("store.uncertain", "the connection broke");

test("the start outlasts an unavailable store, and a write with an unknown outcome", async () => {
  expect(await startAfter([unavailable, uncertain, unavailable])).toBe("started");
});

test("a lasting error or a stop ends it", async () => {
  const denied = new AppError("store.failed", "permission denied");
  await expect(startAfter([unavailable, denied])).rejects.toBe(denied);
  await expect(startAfter([uncertain], { stopped: true })).rejects.toBe(uncertain);
});
