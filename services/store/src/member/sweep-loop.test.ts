// Proves when the rows of a large delete are swept.
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { deletedRowsWait } from "./limits.ts";
import { SweepLoop } from "./sweep-loop.ts";

test.each([
  { when: "after a wait", compactedRevision: 0, withinMs: deletedRowsWait.totalMs },
  { when: "as soon as a compaction comes", compactedRevision: 9, withinMs: deletedRowsWait.pollMs },
])("they are swept $when", async ({ compactedRevision, withinMs }) => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const scope = createScope("test", { clock, onFailure: (_path, error) => expect.unreachable(String(error)) });
  const state = {
    revision: 9,
    retainedRevision: 0,
    compactedRevision: 0,
    sweepPending: true,
    sweep: (): boolean => (state.sweepPending = false),
  };
  new SweepLoop({ state: state as never, scope, clock, metrics: silentTelemetry.metrics, storage: {} }).poke();
  await clock.advance(deletedRowsWait.totalMs / 2);
  expect(state.sweepPending).toBe(true);
  state.compactedRevision = compactedRevision;
  await clock.advance(withinMs);
  expect(state.sweepPending).toBe(false);
  await scope.stop();
});
