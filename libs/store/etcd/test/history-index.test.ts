// Proves that the history of keys with many versions and recreations reads as it was, also after a dump, and that a sweep
// leaves no index rows.
import { createPrng, emptyBytes, text, utf8 } from "@keelson/base";
import { currentGeneration } from "@keelson/mvcc";
import { MemoryStorage } from "@keelson/sim";
import { etcdserverpb, mvccpb } from "@keelson/wire";
import { expect, test } from "vitest";
import { createStoreState, type StoreState } from "../src/mod.ts";
import { Harness } from "./harness.ts";

const names = ["a", "b", "c\0", "d"];

/** Makes 800 changes. `past` has what every revision held. */
async function written() {
  const harness = new Harness();
  const prng = createPrng("history");
  const now = new Map<string, string>();
  const past = new Map<number, ReadonlyMap<string, string>>();
  for (let step = 0; step < 800; step++) {
    const [name, value] = [prng.pick(names), String(harness.state.revision)];
    if (prng.chance(0.03)) {
      harness.apply({ deleteRange: { key: utf8(name) } });
      now.delete(name);
    } else {
      harness.put(name, value);
      now.set(name, value);
    }
    past.set(harness.state.revision, new Map(now));
    if (step === 799 || prng.chance(0.4)) await harness.state.flush(); // ends a segment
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

test("every revision reads as it was, and a sweep leaves no row", async () => {
  const { harness, past } = await written();
  expect(rowsOf(harness, "history").length).toBeLessThan(past.size / 6);
  expectPast(harness.state, past);
  compact(harness, 200);
  expectPast(harness.state, past);
  await harness.state.flush();
  const again = new Harness(harness.storage);
  again.put("last");
  compact(again, again.state.revision);
  expect(rowsOf(again, "history")).toEqual([]);
});

test("a member that has loaded a dump has the same history", async () => {
  const { harness, past } = await written();
  const state = createStoreState({ storage: new MemoryStorage() });
  const loader = state.beginLoad();
  for (const chunk of harness.state.dump().chunks) loader.push(chunk);
  loader.finish();
  expectPast(state, past);
});
