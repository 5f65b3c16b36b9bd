// A workload's downtime begins with its machine's failure, and ends when its status says so.
import { expect, test } from "vitest";
import { type Downtime, downtimeOf, type Failure } from "./downtime.ts";

type Row = readonly [
  string,
  Partial<Failure>,
  readonly (readonly [atMs: number, ready: number, wanted: number])[],
  Downtime,
];

test.for<Row>([
  [
    "its only pod is replaced",
    {},
    [
      [14, 0, 1],
      [20, 1, 1],
    ],
    { isConfirmed: true, servingMs: 20, wholeMs: 20 },
  ],
  ["its only pod stays away after the machine is back", {}, [[14, 0, 1]], { isConfirmed: true }],
  [
    "one of three",
    { readyPods: 3 },
    [
      [14, 2, 3],
      [20, 3, 3],
    ],
    { isConfirmed: true, servingMs: 10, wholeMs: 20 },
  ],
  [
    "both, which return one by one",
    { lostPods: 2, readyPods: 2 },
    [
      [14, 1, 2],
      [15, 0, 2],
      [20, 1, 2],
      [30, 2, 2],
    ],
    { isConfirmed: true, servingMs: 20, wholeMs: 30 },
  ],
  [
    "it is deleted meanwhile",
    {},
    [
      [14, 0, 1],
      [40, 0, 0],
    ],
    { isConfirmed: true, servingMs: 40, wholeMs: 40 },
  ],
  ["its status never shows it", {}, [[12, 1, 1]], { isConfirmed: false, servingMs: 100, wholeMs: 100 }],
  ["a later rollout is not part of it", {}, [[500, 0, 1]], { isConfirmed: false, servingMs: 100, wholeMs: 100 }],
  ["it is only scaled up", { readyPods: 2 }, [[12, 2, 5]], { isConfirmed: false, servingMs: 10, wholeMs: 100 }],
])("%s", ([, failure, rows, expected]) => {
  const samples = rows.map(([atMs, ready, wanted]) => ({ atMs, ready, wanted }));
  expect(downtimeOf({ startMs: 10, endMs: 100, lostPods: 1, readyPods: 1, ...failure }, samples, 15)).toEqual(expected);
});
