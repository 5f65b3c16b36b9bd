// Proves how long the coordinator of a rollout waits for one machine.
import { AppError } from "@keelson/base";
import { expect, test } from "vitest";
import { awaitIdle, type Run } from "./run-steps.ts";

/** `jobAt` gives the state of the machine's job at a minute, or undefined if the machine does not answer. */
async function waitFor(jobAt: (minute: number) => string | undefined): Promise<[outcome: string, minute: number]> {
  let minute = 0;
  const ports = {
    monotonicMs: () => minute * 60_000,
    sleep: async () => void minute++,
    say: () => undefined,
    inspect: async () => {
      const state = jobAt(minute);
      if (state === undefined) throw new AppError("rollout.unreachable", "no answer");
      return { failing: [], job: { state } };
    },
  };
  const machine = { name: "m" } as Parameters<typeof awaitIdle>[1];
  const outcome = await awaitIdle({ ports } as unknown as Run, machine).then(
    ({ job }) => job?.state ?? "",
    (error: AppError) => error.code,
  );
  return [outcome, minute];
}

test("a busy machine has time for a start that times out, and for its rollback", async () => {
  expect(await waitFor((minute) => (minute < 61 ? "running" : "failed"))).toEqual(["failed", 61]);
});

test("a job that never ends is not awaited for ever", async () => {
  expect(await waitFor(() => "running")).toEqual(["rollout.unreachable", 75]);
});

test("the wait ends 20 minutes after a machine's last answer", async () => {
  expect(await waitFor((minute) => (minute <= 10 ? "running" : undefined))).toEqual(["rollout.unreachable", 30]);
});
