// Proves that a value is stored once and in no table, also after a dump, and that compaction and erasure leave no copy of it.
import { concatBytes, createPrng, emptyBytes, type Prng, utf8 } from "@keelson/base";
import { currentGeneration, openTables } from "@keelson/mvcc";
import { expect, test } from "vitest";
import { createStoreState, type StoreState } from "../src/mod.ts";
import { Harness, rangeRequest } from "./harness.ts";

const names = ["a", "b", "c", "d", `${"L".repeat(1_795)}e`];
const sizes = [0, 20, 300, 2_500, 9_000];
const everything = { key: utf8("\0"), rangeEnd: utf8("\0") };

function change(harness: Harness, prng: Prng): void {
  const put = (name: string) => ({
    key: utf8(name),
    value: utf8(`<${harness.state.revision}>`.padStart(prng.pick(sizes), "v")),
    lease: BigInt(prng.below(2)),
  });
  if (prng.chance(0.75)) harness.apply({ put: put(prng.pick(names)) });
  else if (prng.chance(0.3)) harness.apply({ deleteRange: { key: utf8("b"), rangeEnd: utf8("d") } });
  else if (prng.chance(0.35)) harness.apply({ leaseRevoke: { ID: 1n } });
  else if (prng.chance(0.5)) harness.apply({ leaseGrant: { ID: 1n, TTL: 100 } });
  else {
    // A delete without an end may cover a put, so one revision can change a key twice.
    const success = [{ requestPut: put("c") }, { requestDeleteRange: { key: utf8("c"), rangeEnd: utf8("\0") } }];
    harness.apply({ txn: { success: [...success, { requestPut: put("d") }] } });
  }
}

const hexOf = (parts: Iterable<Uint8Array>): string => Buffer.from(concatBytes([...parts])).toString("hex");

/** Everything that a client or another member can see. */
function visible(state: StoreState): unknown {
  const from = Math.max(state.compactedRevision, 2);
  const records = state.scanRevisions(from, Infinity);
  const read = (request: Parameters<typeof rangeRequest>[0]): string => {
    const answer = state.range(rangeRequest({ ...everything, ...request }));
    if (!answer.ok) throw new Error(answer.error.text);
    return `${answer.value.count} ${hexOf(answer.value.kvs)}`;
  };
  return {
    counters: [state.revision, state.stateHash, state.liveBytes, state.appliedIndex, state.leases.keys(1n)],
    records: records.map(({ stateHash, events }) => [
      stateHash,
      hexOf(events.flatMap(({ kvBytes, prevKvBytes }) => [kvBytes, prevKvBytes ?? emptyBytes])),
    ]),
    past: records.map(({ revision }) => read({ revision })),
    sorted: [read({ sortTarget: 4 }), read({ sortTarget: 3, limit: 2 }), read({ sortTarget: 4, keysOnly: true })],
    keys: read({ keysOnly: true }),
    backup: hexOf(state.database("3.7.0").chunks),
  };
}

/** All rows that can hold values, as text. */
function stored({ storage }: Harness): string {
  const { current, values, events } = openTables(storage, currentGeneration(storage));
  return [current, values, events]
    .flatMap((table) =>
      [...table.range(emptyBytes, undefined)].map(({ value }) => Buffer.from(value).toString("latin1")),
    )
    .join("");
}

/** The files of the log, as text. */
async function filesAfterReclaiming({ state, storage: { files } }: Harness): Promise<string> {
  await state.flush();
  for (let steps = 0; steps < 1_000 && state.logMaintenance.reclaim(); steps++);
  return Buffer.concat(files.list().flatMap((name) => files.open(name)?.read(0, Infinity) ?? [])).toString("latin1");
}

function compact(harness: Harness, revision: number): void {
  harness.apply({ compaction: { revision } });
  for (let steps = 0; steps < 1_000 && harness.state.sweep(5); steps++);
}

test.each([1, 2, 3])("a dump shows the same, and leaves no value behind (seed %i)", async (seed) => {
  const [sender, prng] = [new Harness(), createPrng(`snapshot ${seed}`)];
  for (let step = 0; step < 40; step++) change(sender, prng);
  compact(sender, 15);
  const { storage, state } = new Harness();
  const loader = state.beginLoad();
  for (const chunk of sender.state.dump().chunks) loader.push(chunk);
  loader.finish();
  expect(visible(state)).toEqual(visible(sender.state));

  await state.flush();
  const receiver = new Harness(storage);
  receiver.apply({ deleteRange: everything });
  receiver.put("last");
  compact(receiver, receiver.state.revision);
  expect([...openTables(storage, currentGeneration(storage)).values.range(emptyBytes, undefined)]).toEqual([]);
  receiver.state.logMaintenance.purge();
  expect(await filesAfterReclaiming(receiver)).not.toContain("vvvv");
});

test("an erasure reaches every past value of a key, also across a deletion", async () => {
  const harness = new Harness();
  const size = 100;
  for (let i = 0; i < 80; i++) {
    if (i === 40) harness.apply({ deleteRange: { key: utf8("secret") } });
    harness.put("secret", `${"leaked".repeat(size).slice(0, size - 2)}${10 + i}`);
    if (i % 25 === 0) await harness.state.flush();
  }
  compact(harness, 10);
  harness.put("secret", "k".repeat(size));
  const { revision } = harness.state;
  for (const _ of harness.state.erase({ key: utf8("secret"), revision, replacement: utf8("{}") }));
  harness.state.logMaintenance.purgeErased(revision);
  expect(await filesAfterReclaiming(harness)).not.toContain("leaked");
  expect(harness.range({ key: utf8("secret") }).values).toEqual(["k".repeat(size)]);
  expect(harness.range({ key: utf8("secret"), revision: revision - 1 }).values).toEqual(["{}".padEnd(size)]);
});

test("the size of a scan counts the values, not their references", () => {
  const harness = new Harness();
  for (let i = 0; i < 10; i++) harness.put(`key${i}`, "v".repeat(10_000));
  expect(harness.state.scanRevisions(2, 10, 35_000)).toHaveLength(3);
  expect(harness.state.range(rangeRequest(everything), { maxBytes: 35_000 })).toMatchObject({
    value: { kvs: { length: 3 }, more: true },
  });
});

test("each value is stored once, and in no row", async () => {
  const harness = new Harness();
  for (const mark of ["<one>", "<two>", "<three>"]) harness.put("key", mark);
  harness.apply({ deleteRange: everything });
  expect((await filesAfterReclaiming(harness)).match(/<[a-z]+>/g)?.sort()).toEqual(["<one>", "<three>", "<two>"]);
  expect(stored(harness)).not.toMatch(/<[a-z]+>/);
});

test("an erasure also removes swept values from the files, across a crash", async () => {
  const harness = new Harness();
  for (let i = 0; i < 4; i++) {
    harness.put("secret", `leaked ${i}`);
    harness.put(`other ${i}`, "o".repeat(5_000));
    await harness.state.flush();
  }
  compact(harness, 6);
  harness.apply({ deleteRange: { key: utf8("secret") } });
  harness.put("marker");
  const { revision } = harness.state;
  for (const _ of harness.state.erase({ key: utf8("secret"), revision, replacement: utf8("{}") }));
  expect(await filesAfterReclaiming(harness)).toContain("leaked 0");
  harness.state.logMaintenance.purgeErased(revision);
  await harness.state.flush();
  harness.storage.crash();
  harness.state = createStoreState({ storage: harness.storage });
  expect(await filesAfterReclaiming(harness)).not.toContain("leaked");
  expect(harness.range({ key: utf8("secret"), revision: 8 }).values).toEqual(["{}      "]);
  compact(harness, revision);
  expect(stored(harness)).not.toContain("{}");
});
