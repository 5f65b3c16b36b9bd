// The merged report of a repeated benchmark.
import { expect, test } from "vitest";
import { mergeReports } from "./merge-reports.ts";

test("a figure that varies becomes its median and range, each column on its own", () => {
  const reports = ["put of 4 KB  9,000  1.5ms\n", "put of 4 KB 10,100 0.25ms\n", "put of 4 KB    950   12ms\n"];
  expect(mergeReports(reports)).toBe("put of 4 KB  9,000 (950–10,100)  1.50 (0.25–12.00)ms\n");
});

test("lines in another order are matched by their names, which may have digits", () => {
  const reports = ["store-1 p99 5\nstore-2 p99 70\n", "store-2 p99 90\nstore-1 p99 7\n"];
  expect(mergeReports(reports)).toBe("store-1 p99 6 (5–7)\nstore-2 p99 80 (70–90)\n");
});

test("repeated lines are matched in their order", () => {
  expect(mergeReports(["took 1\ntook 30\n", "took 3\ntook 10\n"])).toBe("took 2 (1–3)\ntook 20 (10–30)\n");
});

test("a negative figure keeps its sign", () => {
  expect(mergeReports(["grew -4 MB\n", "grew 9 MB\n", "grew -1 MB\n"])).toBe("grew -1 (-4–9) MB\n");
});

test("a line that a run lacks gets no median, nor do versions and dates", () => {
  const reports = ["etcd 3.7.1, 2026-12-29\nlist 20 s\n", "etcd 3.7.4, 2026-12-29\nlist timed out\n"];
  expect(mergeReports(reports).split("\n")).toEqual([
    "etcd 3.7.1, 2026-12-29  [in 1 of 2 runs]",
    "list 20 s  [in 1 of 2 runs]",
    "etcd 3.7.4, 2026-12-29  [in 1 of 2 runs]",
    "list timed out  [in 1 of 2 runs]",
    "",
  ]);
});
