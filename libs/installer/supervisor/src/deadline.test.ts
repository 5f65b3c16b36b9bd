// Proves that a limit passes on time when nothing works, and lasts longer, but not for ever, on a slow machine.
import { expect, test } from "vitest";
import { Deadline, stretchMax } from "./deadline.ts";

type Machine = { readonly idleShare: number; readonly workShare: number; readonly progressAtSecond?: number };

function secondsUntilPassed({ idleShare, workShare, progressAtSecond }: Machine): number {
  let nowMs = 0;
  const meter = { nowMs: () => nowMs, idleMs: () => nowMs * idleShare, workMs: () => nowMs * workShare };
  const deadline = new Deadline(60_000, meter);
  do {
    if (nowMs / 1_000 === progressAtSecond) deadline.renew();
    nowMs += 1_000;
  } while (!deadline.hasPassed([7]));
  return deadline.waitedSeconds;
}

test.each<[string, Machine, number]>([
  ["a process hangs on an idle machine", { idleShare: 1, workShare: 0 }, 60],
  ["the CPUs are half used", { idleShare: 0.5, workShare: 0 }, 120],
  ["the CPUs are never idle", { idleShare: 0, workShare: 0 }, 60 * stretchMax],
  // Its first second has no earlier sample to compare with.
  ["the process works on one slow CPU of many", { idleShare: 1, workShare: 1 }, 1 + 59 * stretchMax],
  ["there is progress after 50 s", { idleShare: 1, workShare: 0, progressAtSecond: 50 }, 110],
])("%s", (_, machine, seconds) => {
  expect(secondsUntilPassed(machine)).toBe(seconds);
});
