// Proves that members with the same revisions seal at different times, and that none seals later than it must.
import { expect, test } from "vitest";
import { sealRevisionsMax, sealTurnMs } from "./limits.ts";
import { SealSchedule, turnOf } from "./seal-schedule.ts";

const members = [{ id: 30n }, { id: 10n }, { id: 20n }];
const delayMsMax = 300_000;

type Load = { seconds: number; revisionsPerSecond: number; compactsAt?: number };

/** The seconds in which each member seals, in the order of their IDs. */
function sealingSeconds({ seconds, revisionsPerSecond, compactsAt = Infinity }: Load) {
  return [10n, 20n, 30n].map((id) => {
    const schedule = new SealSchedule(delayMsMax);
    const sealed = [];
    for (let second = 0, after = 0; second < seconds; second++) {
      const last = (second + 1) * revisionsPerSecond;
      const compactedRevision = second >= compactsAt ? compactsAt * revisionsPerSecond : 0;
      const turn = turnOf(id, members);
      if (!schedule.isDue({ pending: { after, last }, compactedRevision, nowMs: second * 1_000, turn })) continue;
      sealed.push(second);
      after = last;
      schedule.caughtUp();
    }
    return sealed;
  });
}

test("under load, members seal equally often, and evenly apart", () => {
  const revisionsPerSecond = sealRevisionsMax / 32;
  expect(sealingSeconds({ seconds: 64, revisionsPerSecond })).toEqual([
    [31, 63],
    [21, 53],
    [10, 42],
  ]);
});

test("after a compaction they seal one after another", () => {
  const turn = sealTurnMs / 1_000;
  expect(sealingSeconds({ seconds: 60, revisionsPerSecond: 1, compactsAt: 10 })).toEqual([
    [10],
    [10 + turn],
    [10 + 2 * turn],
  ]);
});

test("no revision waits longer than the delay, although they take turns", () => {
  const turn = sealTurnMs / 1_000;
  expect(sealingSeconds({ seconds: 310, revisionsPerSecond: 1 })).toEqual([[300], [300 - turn], [300 - 2 * turn]]);
});
