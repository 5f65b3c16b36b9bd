// Proves that the history of keys with many versions and recreations reads the same with either history index, during a
// conversion, and after a snapshot; and that a sweep leaves no index rows.
import { createPrng, emptyBytes, text, utf8 } from "@keelson/base";
import { currentGeneration } from "@keelson/mvcc";
import { MemoryStorage } from "@keelson/sim";
import { etcdserverpb, mvccpb } from "@keelson/wire";
import { expect, test } from "vitest";
import { createStoreState, type StoreState } from "../src/mod.ts";
import { Harness } from "./harness.ts";

type Kind = StoreState["historyIndex"];
const names = ["a", "b", "c\0", "d"];

async function reindex(state: StoreState, kind: Kind): Promise<void> {
  for (const _ of state.convert(kind === "full" ? 1 : 2)) await state.flush();
}

/** The same 400 changes for each of `kinds`, whichever they are; `past` has what every revision held. */
async function written(kinds: readonly Kind[]) {
  const harness = new Harness();
  const prng = createPrng("history");
  const now = new Map<string, string>();
  const past = new Map<number, ReadonlyMap<string, string>>();
  for (const kind of kinds) {
    await reindex(harness.state, kind);
    for (let step = 0; step < 400; step++) {
      const [name, value] = [prng.pick(names), String(harness.state.revision)];
      if (prng.chance(0.03)) {
        harness.apply({ deleteRange: { key: utf8(name) } });
        now.delete(name);
      } else {
        harness.put(name, value);
        now.set(name, value);
      }
      past.set(harness.state.revision, new Map(now));
      if (step === 399 || prng.chance(0.4)) await harness.state.flush(); // ends a segment
    }
  }
  return { harness, past };
}

function expectPast(state: StoreState, past: ReadonlyMap<number, ReadonlyMap<string, string>>): void {
  const read = (request: Partial<etcdserverpb.RangeRequest>): [string, string][] => {
    const answer = state.range({ ...etcdserverpb.RangeRequest.decode(emptyBytes), ...request });
    if (!answer.ok) throw new Error(answer.error.text);
    return answer.value.kvs.map((kv) => mvccpb.KeyValue.decode(kv)).map(({ key, value }) => [text(key), text(value)]);
  };
  for (const [revision, then] of past) {
    if (revision < state.compactedRevision) continue;
    expect(new Map(read({ key: utf8("a"), rangeEnd: utf8("z"), revision }))).toEqual(then);
    expect(new Map(names.flatMap((name) => read({ key: utf8(name), revision })))).toEqual(then);
  }
}

function compact(harness: Harness, revision: number): void {
  harness.apply({ compaction: { revision } });
  for (let steps = 0; steps < 1_000 && harness.state.sweep(50); steps++);
}

const rowsOf = ({ storage }: Harness, table: string) => [
  ...storage.table(`${currentGeneration(storage)}.${table}`).range(emptyBytes, undefined),
];

test.each<Kind[]>([
  ["sparse", "sparse"],
  ["full", "full"],
  ["full", "sparse"],
  ["sparse", "full"],
])("%s, then %s: every revision reads as it was, and a sweep leaves no row", async (...kinds) => {
  const { harness, past } = await written(kinds);
  expectPast(harness.state, past);
  compact(harness, 200);
  expectPast(harness.state, past);
  await harness.state.flush();
  const again = new Harness(harness.storage);
  expect(again.state.historyIndex).toBe(kinds[1]);
  again.put("last");
  compact(again, again.state.revision);
  expect(rowsOf(again, "history")).toHaveLength(kinds[1] === "full" ? 1 : 0);
});

test("a sparse index has a fraction of the rows, and made full it is one that always was", async () => {
  const { harness: sparse } = await written(["sparse"]);
  const { harness: full } = await written(["full"]);
  expect(rowsOf(sparse, "history").length).toBeLessThan(rowsOf(full, "history").length / 6);
  await reindex(sparse.state, "full");
  for (const table of ["history", "meta"]) expect(rowsOf(sparse, table)).toEqual(rowsOf(full, table));
});

test.each<[Kind, Kind]>([
  ["sparse", "full"],
  ["full", "sparse"],
])("a member with a %s index keeps it when it gets the state of one with a %s one", async (own, other) => {
  const { harness, past } = await written([other]);
  const state = createStoreState({ storage: new MemoryStorage() });
  await reindex(state, own);
  const loader = state.beginLoad();
  for (const chunk of harness.state.dump().chunks) loader.push(chunk);
  loader.finish();
  expect(state.historyIndex).toBe(own);
  expectPast(state, past);
});

test("a change of the index that is broken off leaves tables that say they are sparse", async () => {
  const harness = new Harness();
  await reindex(harness.state, "sparse");
  for (let i = 0; i < 1_200; i++) {
    harness.put("a", String(i));
    await harness.state.flush();
  }
  const [_firstStep] = harness.state.reindex("full");
  await harness.state.flush();
  expect(rowsOf(harness, "history").length).toBeGreaterThan(1_000);
  const again = new Harness(harness.storage);
  expect(again.state.historyIndex).toBe("sparse");
  again.put("last");
  compact(again, again.state.revision);
  expect(rowsOf(again, "history")).toEqual([]);
});
