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
  // Each new route shifts the random requests, so further runs make up for what the first eight miss.
  const needsMore = (): boolean => stayedAtZero(commonDimensions, totals).length > 0;
  for (let seed = 1; seed <= 8 || (seed <= 24 && needsMore()); seed++) {
    const { violation, counts } = await runRights(seed, defaultOptions);
    expect(violation, `seed ${seed}`).toBeUndefined();
    addCounts(totals, counts);
  }
  expect(stayedAtZero(commonDimensions, totals)).toEqual([]);
});

test("the same reads in another order are the same work", { timeout: 120_000 }, async () => {
  expect((await runRights(300_418_367, defaultOptions)).violation).toBeUndefined();
});
