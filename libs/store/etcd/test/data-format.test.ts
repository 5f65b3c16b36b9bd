// Proves that the data formats differ only in what they store: the same log gives the same revisions, hashes, ranges and
// backups in each, also after conversions and snapshots between them. Format 3 stores a large value once, and compaction
// and erasure leave no copy of it.
import { concatBytes, createPrng, emptyBytes, type Prng, utf8 } from "@keelson/base";
import { currentGeneration, openTables } from "@keelson/mvcc";
import { MemoryStorage } from "@keelson/sim";
import { expect, test } from "vitest";
import { createStoreState, type DataFormat, type StoreState } from "../src/mod.ts";
import { Harness, rangeRequest } from "./harness.ts";

const names = ["a", "b", "c", "d", `${"L".repeat(1_795)}e`];
/** Around the size from which values are stored apart, and around the ends of pages. */
const sizes = [0, 20, 300, 1_023, 1_024, 2_500, 4_060, 4_096, 9_000];
const everything = { key: utf8("\0"), rangeEnd: utf8("\0") };

async function convert(state: StoreState, format: DataFormat): Promise<void> {
  for (const _ of state.convert(format)) await state.flush();
}

async function harnessOf(format: DataFormat): Promise<Harness> {
  const harness = new Harness();
  await convert(harness.state, format);
  return harness;
}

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

test.each<DataFormat[]>([
  [3, 3, 3],
  [1, 3, 2],
  [2, 3, 1],
  [3, 2, 3],
  [4, 4, 4],
  [1, 4, 1],
  [2, 4, 2],
  [3, 4, 3],
  [4, 3, 4],
])("formats %d, %d and %d in turn show what format 2 does", async (...formats) => {
  const [reference, harness] = [await harnessOf(2), new Harness()];
  for (const [round, format] of formats.entries()) {
    await convert(harness.state, format);
    for (const one of [reference, harness]) {
      const prng = createPrng(`${formats.join()} ${round}`);
      for (let step = 0; step < 30; step++) {
        change(one, prng);
        if (prng.chance(0.2)) await one.state.flush();
      }
      compact(one, one.state.revision - 12);
    }
    await harness.state.flush();
    harness.state = createStoreState({ storage: harness.storage });
    expect(harness.state.dataFormat).toBe(format);
    expect(visible(harness.state)).toEqual(visible(reference.state));
  }
});

test.each<DataFormat[]>([
  [3, 1],
  [3, 2],
  [3, 3],
  [2, 3],
  [3, 4],
  [4, 2],
  [4, 4],
])("a snapshot of format %d loads into format %d, which it keeps, and leaves no value behind", async (from, to) => {
  const [sender, prng] = [await harnessOf(from), createPrng(`snapshot ${from} ${to}`)];
  for (let step = 0; step < 40; step++) change(sender, prng);
  compact(sender, 15);
  const { storage, state } = await harnessOf(to);
  const loader = state.beginLoad();
  for (const chunk of sender.state.dump().chunks) loader.push(chunk);
  loader.finish();
  expect(state.dataFormat).toBe(to);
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

test("a large value is stored once, until the change that replaced it is compacted", async () => {
  const harness = await harnessOf(3);
  for (const mark of ["<one>", "<two>", "<three>"]) harness.put("key", mark.padEnd(4_096));
  harness.put("other");
  await harness.state.flush();
  expect(stored(harness).match(/<[a-z]+>/g)).toEqual(["<one>", "<two>", "<three>"]);
  expect(stored(harness).length).toBeLessThan(3 * 4_096 + 300);
  compact(harness, 4);
  expect(stored(harness).match(/<[a-z]+>/g)).toEqual(["<two>", "<three>"]);
  compact(harness, 5);
  expect(stored(harness).match(/<[a-z]+>/g)).toEqual(["<three>"]);
});

test("a small change to a small value stores the previous one as a difference", async () => {
  const harness = await harnessOf(3);
  for (let i = 0; i < 100; i++) harness.put("lease", `${"x".repeat(200)}${1_000 + i}${"y".repeat(300)}${2_000 + i}`);
  await harness.state.flush();
  expect(stored(harness).length).toBeLessThan(100 * 620);
});

test.each([100, 1_024, 4_096])("an erasure overwrites every row of a value of %d bytes", async (size) => {
  const harness = await harnessOf(3);
  for (let i = 0; i < 80; i++) {
    if (i === 40) harness.apply({ deleteRange: { key: utf8("secret") } });
    harness.put("secret", `${"leaked".repeat(size).slice(0, size - 2)}${10 + i}`);
    if (i % 25 === 0) await harness.state.flush();
  }
  compact(harness, 10);
  harness.put("secret", "k".repeat(size));
  const { revision } = harness.state;
  for (const _ of harness.state.erase({ key: utf8("secret"), revision, replacement: utf8("{}") }));
  await harness.state.flush();
  expect(stored(harness)).not.toContain("leaked");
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

test("a conversion that is broken off changes nothing, and can be repeated", async () => {
  const storage = new MemoryStorage();
  const harness = new Harness(storage);
  for (let i = 0; i < 4; i++) harness.put("key", String(i).repeat(1_500_000));
  await harness.state.flush();
  const before = harness.state.stateHash;
  harness.state.convert(2)[Symbol.iterator]().next();
  await harness.state.flush();
  const again = createStoreState({ storage });
  expect(again.dataFormat).toBe(4);
  await convert(again, 2);
  expect([again.dataFormat, again.stateHash, again.scanRevisions(2, 9).length]).toEqual([2, before, 4]);
});

test("format 4 stores each value once and in no row, also after a conversion", async () => {
  const harness = await harnessOf(2);
  for (const mark of ["<one>", "<two>"]) harness.put("key", mark);
  await convert(harness.state, 4);
  harness.put("key", "<three>");
  harness.apply({ deleteRange: everything });
  expect((await filesAfterReclaiming(harness)).match(/<[a-z]+>/g)?.sort()).toEqual(["<one>", "<three>", "<two>"]);
  expect(stored(harness)).not.toMatch(/<[a-z]+>/);
});

test("an erasure in format 4 also removes swept values from the files, across a crash", async () => {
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

test.each<DataFormat[]>([
  [1, 4],
  [3, 4],
  [4, 3],
])("a power loss after any write of a conversion from %d to %d leaves one whole state", async (from, to) => {
  const formatsLeft = new Set<DataFormat>();
  for (let writes = 1, isInterrupted = true; isInterrupted; writes++) {
    const harness = await harnessOf(from);
    const { storage } = harness;
    const prng = createPrng("conversion");
    for (let step = 0; step < 6; step++) change(harness, prng);
    const before = visible(harness.state);
    const write = storage.write.bind(storage);
    let left = writes;
    storage.write = (body) => {
      const result = write(body);
      if (--left === 0) storage.beginFlush()();
      return result;
    };
    await storage.flush();
    for (const _ of harness.state.convert(to));
    isInterrupted = left < 0;
    storage.crash(prng);
    const state = createStoreState({ storage });
    formatsLeft.add(state.dataFormat);
    expect(visible(state)).toEqual(before);
    expect(storage.files.list().length > 0).toBe(state.dataFormat === 4);
    await convert(state, to);
    expect(visible(state)).toEqual(before);
  }
  expect([...formatsLeft]).toEqual([from, to]);
});
