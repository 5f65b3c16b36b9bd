// Proves that expectations are forgotten once they are met, also for a key that is never reconciled again.
import { resources } from "@keelson/api";
import { expect, test } from "vitest";
import { createWorld } from "../../../../../test/sim/workload-world.ts";
import { Expectations } from "./expectations.ts";

test("the keys of deleted objects do not accumulate, and an unmet expectation stays", async () => {
  const { informers, clock, scope } = await createWorld([]);
  const type = resources.pods;
  const expectations = new Expectations(informers, clock, [type]);
  expectations.expect("waiting", [{ type, key: "a/new", revision: 1_000_000, deletedUid: undefined }]);
  for (let i = 0; i < 1_000; i++)
    expectations.expect(`a/${i}`, [{ type, key: `a/${i}`, revision: undefined, deletedUid: `${i}` }]);
  expect(expectations.size).toBeLessThan(5);
  expect(expectations.settled("waiting")).toBe(false);
  await clock.advance(1_000);
  await scope.stop();
});
