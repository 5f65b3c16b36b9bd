// Proves what the search reports, on a model of an operator whose whole state is one value.
import { builtinRef } from "@keelson/history";
import { expect, test } from "vitest";
import { differencesFrom } from "../compare/differences.ts";
import { entryOf, type Snapshot, snapshotOf } from "../compare/snapshot.ts";
import { faultClasses, formatFault } from "../faults/fault.ts";
import type { Runner } from "../run/contract.ts";
import { Search, type SearchOptions, type SearchResult } from "./search.ts";

/** The data at the end of a run, which waits for `waitMs` of quiet, and the pause after which the operator wrote it. */
type Model = (run: {
  readonly faults: readonly string[];
  readonly number: number;
  readonly waitMs: number;
  readonly awaitsRetries?: boolean | undefined;
}) => {
  readonly data: Readonly<Record<string, string>>;
  readonly pauseMs?: number;
};

const writes = [1, 2].map((step) => ({ step, verb: "create", resource: "pods", nth: 1, isConditional: false }));
const [first, second] = ["kill:1:create:pods:1", "lost-response:2:create:pods:1"];

function search(model: Model, options: Partial<SearchOptions> = {}): Promise<SearchResult> {
  let number = 0;
  const stateOf = (data: Readonly<Record<string, string>>): Snapshot => {
    const entry = entryOf({ ref: builtinRef("configmaps", "default", "a"), object: { data } });
    return snapshotOf(new Map([["a", entry]]), { setup: new Map(), seenUids: new Set() });
  };
  const runner: Runner = {
    observe: async ({ lastSettleMs }) => {
      const { data, pauseMs = 0 } = model({ faults: [], number: ++number, waitMs: lastSettleMs });
      const profile = { writes, changed: [], listedFromCache: [] };
      return { snapshots: [stateOf({}), stateOf({}), stateOf(data)], profile, longestPauseMs: pauseMs };
    },
    disturb: async ({ faults, expectations, patienceMs, awaitsRetries }) => {
      const run = { faults: faults.map(formatFault), number: ++number, waitMs: patienceMs, awaitsRetries };
      const { data, pauseMs = 0 } = model(run);
      const snapshot = stateOf(data);
      const differences = expectations.slice(2).flatMap((expectation) => differencesFrom(expectation, snapshot));
      const failure = differences.length === 0 ? undefined : { step: 2, differences, snapshot };
      return { injected: faults, failure, abandoned: undefined, longestPauseMs: pauseMs, requests: [], exits: [] };
    },
    save: async (directory) => ({ history: directory, log: directory }),
  };
  const defaults = {
    lastStep: 2,
    firstSeed: 1,
    seeds: 200,
    faults: undefined,
    classes: faultClasses,
    settleMs: 500,
    patienceMs: 30_000,
  };
  const callbacks = { isIgnored: () => false, directoryOf: String, onProgress: () => undefined };
  return new Search([runner], { ...defaults, ...callbacks, keepsGoing: false, ...options }).perform();
}

const causesOf = ({ findings }: SearchResult): readonly string[] =>
  findings.map(({ faults }) => faults.map(formatFault).join());

test("a correct operator gets every single fault and no report", async () => {
  const result = await search(({ number }) => ({ data: { random: `value ${number}` } }), { seeds: undefined });
  expect(result).toMatchObject({ findings: [], notes: [], singleFaults: { known: 10, injected: 10 } });
});

test("a difference is reported with the faults that it needs", async () => {
  const needing =
    (...needed: readonly string[]): Model =>
    ({ faults }) => ({ data: { x: String(needed.every((one) => faults.includes(one))) } });
  expect(causesOf(await search(needing(first)))).toEqual([first]);
  expect(causesOf(await search(needing(first, second)))).toEqual([`${first},${second}`]);
});

test("going on reports each difference once", async () => {
  const model: Model = ({ faults }) => ({
    data: { x: String(faults.includes(first)), y: String(faults.includes(second)) },
  });
  expect(causesOf(await search(model, { keepsGoing: true })).toSorted()).toEqual([first, second]);
});

test("what the first undisturbed runs had in common by coincidence is not reported", async () => {
  const result = await search(({ number }) => ({ data: { order: number <= 4 ? "a" : `b${number % 2}` } }));
  expect(result).toMatchObject({ findings: [], notes: [], seeds: 200 });
});

test("a difference that does not occur again is only a note", async () => {
  const { findings, notes } = await search(({ number }) => ({ data: { x: String(number === 5) } }));
  expect([findings, notes]).toEqual([[], [expect.stringContaining("Not confirmed: configmaps default/a data.x")]]);
});

test("an operator that recovers slowly gets more time, and does not hide another difference", async () => {
  const model: Model = ({ faults, waitMs }) => {
    const isSlow = faults.length > 0;
    return {
      data: { x: String(isSlow && waitMs < 10_000), y: String(faults.includes(second)) },
      pauseMs: isSlow && waitMs >= 10_000 ? 10_000 : 0,
    };
  };
  const result = await search(model);
  expect(result.findings.flatMap(({ differences }) => differences.map(({ field }) => field))).toEqual(["data.y"]);
  expect(causesOf(result)).toEqual([second]);
  expect(result.notes).toEqual([expect.stringContaining("only after a pause of 10s")]);
});

test("a retry that is announced for after the patience is awaited, and later runs wait as long", async () => {
  const result = await search(({ faults, waitMs, awaitsRetries }) => {
    if (faults.length === 0) return { data: {} };
    return awaitsRetries === true || waitMs >= 300_000 ? { data: {}, pauseMs: 300_000 } : { data: { failed: "yes" } };
  });
  expect([result.findings, result.notes]).toEqual([[], [expect.stringContaining("only after a pause of 5m")]]);
});

test.each([
  [AbortSignal.abort(), "it was interrupted"],
  [new AbortController().signal, "the cluster is gone"],
])("a search that ends early keeps its findings, and says why it ended", async (signal, reason) => {
  const reported: unknown[] = [];
  const model: Model = ({ faults }) => {
    if (reported.length > 0) throw new Error("the cluster is gone");
    return { data: { x: String(faults.includes(first)) } };
  };
  const result = await search(model, { keepsGoing: true, signal, onFinding: (finding) => reported.push(finding) });
  expect([causesOf(result), result.notes]).toEqual([[first], [`The search is incomplete: ${reason}`]]);
  expect(result.findings).toEqual(reported);
});

test("a search that ends before any finding has no verdict", async () => {
  const model: Model = ({ faults }) => {
    if (faults.length > 0) throw new Error("the cluster is gone");
    return { data: {} };
  };
  await expect(search(model, { keepsGoing: true })).rejects.toThrow("the cluster is gone");
});

test("what the operator also does without faults, after the undisturbed runs stopped looking, is not reported", async () => {
  const result = await search(({ waitMs }) =>
    waitMs > 1_000 ? { data: { late: "yes" }, pauseMs: 1_000 } : { data: {} },
  );
  expect([result.findings, result.notes]).toEqual([[], [expect.stringContaining("--settle=1.5s")]]);
});
