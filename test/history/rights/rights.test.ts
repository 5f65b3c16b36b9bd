// Proves that no route of the history, the logs or the dashboard shows a caller more than the ordinary API would.
import { expect, test } from "vitest";
import { addCounts, commonDimensions, servedRoutes, stayedAtZero } from "./dimensions.ts";
import { historyRequests, logRequests } from "./requests.ts";
import { defaultOptions, runRights } from "./run.ts";

test("every route that is served has a generator of requests", () => {
  expect(Object.keys({ ...historyRequests, ...logRequests }).toSorted()).toEqual(servedRoutes.toSorted());
});

test("a few runs find no leak, and their callers get data from every route", { timeout: 240_000 }, async () => {
  const totals = new Map<string, number>();
  for (const seed of [1, 2, 3, 4, 5, 6, 7, 8]) {
    const { violation, counts } = await runRights(seed, defaultOptions);
    expect(violation, `seed ${seed}`).toBeUndefined();
    addCounts(totals, counts);
  }
  expect(stayedAtZero(commonDimensions, totals)).toEqual([]);
});

test("the same reads in another order are the same work", { timeout: 120_000 }, async () => {
  expect((await runRights(300_418_367, defaultOptions)).violation).toBeUndefined();
});
