// Proves that damage to the value log is reported with the value that it hit, whoever finds it, and that another member's
// copy of that value repairs it, and no other bytes do.
import { createPrng, must, text, utf8 } from "@keelson/base";
import { DamageError } from "@keelson/ports";
import { expect, test } from "vitest";
import { createStoreState } from "../src/mod.ts";
import { Harness, key } from "./harness.ts";

/** A quiet store with many small files, compacted at revision 4. */
async function filled(): Promise<Harness> {
  const store = new Harness();
  store.put("old", "older than the compaction");
  store.put("a", "replaced at the compaction");
  store.put("a", "past value");
  store.put("a", "current value");
  store.put("old", "newer");
  const [put, deleteRange] = [{ key: key("brief"), value: utf8("deleted at once") }, { key: key("brief") }];
  store.apply({
    txn: { success: [{ requestPut: put }, { requestDeleteRange: { ...deleteRange, rangeEnd: key("\0") } }] },
  });
  store.apply({ compaction: { revision: 4 } });
  for (let i = 0; i < 40; i++) {
    store.put(`other ${i}`);
    await store.state.flush();
  }
  return store;
}

/** That store, restarted after one wrong bit in each of these texts. */
async function damagedIn(...texts: string[]) {
  const { storage } = await filled();
  const file = must(storage.files.open(storage.files.list()[0] ?? ""), "the first file");
  const bytes = file.read(0, file.size);
  for (const at of texts.map((one) => Buffer.from(bytes).indexOf(one))) bytes[at] = (bytes[at] ?? 0) ^ 1;
  storage.crash(createPrng("restart"));
  const store = new Harness(storage);
  const reports: DamageError[] = [];
  store.state = createStoreState({
    storage,
    stepSize: { rows: 2, bytes: 100 },
    onDamage: (error) => reports.push(error),
  });
  const reported = (steps: Iterable<void>) => {
    Array.from(steps);
    return reports.splice(0).map(({ value }) => value && `${text(value.key)} at ${value.modRevision}`);
  };
  return { store, reported };
}

test.each([
  { value: "older than the compaction", name: "old", modRevision: 2 },
  { value: "replaced at the compaction", name: "a", modRevision: 3 },
  { value: "past value", name: "a", modRevision: 4 },
  { value: "current value", name: "a", modRevision: 5 },
  { value: "deleted at once", name: "brief", modRevision: 7 },
])("the value that is $value is fetched again", async ({ value, name, modRevision }) => {
  const { store, reported } = await damagedIn(value);
  const { state } = store;
  const wanted = { key: key(name), modRevision };
  expect(reported(state.scrub.log())).toEqual([`${name} at ${modRevision}`]);
  while (state.sweep(1_000) || state.logMaintenance.reclaim());

  for (const wrong of [value.toUpperCase(), `${value} `]) expect(state.values.restore(wanted, utf8(wrong))).toBe(false);
  expect(reported(state.scrub.suspects())).toEqual([`${name} at ${modRevision}`]);
  expect(state.values.restore(wanted, must((await filled()).state.values.read(wanted), "a peer has it"))).toBe(true);
  expect(reported(state.scrub.suspects())).toEqual([]);

  await state.flush();
  store.storage.crash();
  const restarted = new Harness(store.storage).state;
  expect(restarted.values.read(wanted)).toEqual(utf8(value));
  expect(restarted.values.read({ ...wanted, modRevision: 8 })).toBeUndefined();
});

test("a read names the value, and leads the scrub to the others in its file", async () => {
  const { store, reported } = await damagedIn("past value", "current value");
  expect(() => store.range({ key: key("a") })).toThrow(/^data\/log\/a\.\S+ is damaged: the entry at byte/);
  expect(reported([])).toEqual(["a at 5"]);
  expect(store.state.values.restore({ key: key("a"), modRevision: 5 }, utf8("current value"))).toBe(true);
  expect(store.range({ key: key("a") }).values).toEqual(["current value"]);
  expect(reported(store.state.scrub.suspects())).toEqual(["a at 4"]);
});

test("a copy and a rewrite leave a damaged value to the scrub", async () => {
  const copied = await damagedIn("past value");
  const { copies } = copied.store.state;
  expect(() => [...must(copies.read(new Harness().state.copies.request()), "a copy").chunks]).toThrow("is damaged");
  expect(copied.reported(copied.store.state.scrub.suspects())).toEqual(["a at 4"]);

  const { store, reported } = await damagedIn("past value");
  while (store.state.logMaintenance.reclaim());
  expect(reported(store.state.scrub.suspects())).toEqual(["a at 4"]);
});

test("a store without peers gets over a damaged value that is replaced and compacted", async () => {
  const { store, reported } = await damagedIn("current value");
  expect(reported(store.state.scrub.log())).toEqual(["a at 5"]);
  store.apply({ deleteRange: { key: key("a") } });
  store.apply({ compaction: { revision: store.put("any").revision } });
  while (store.state.sweep(1_000));
  expect([reported(store.state.scrub.suspects()), reported(store.state.scrub.log())]).toEqual([[], []]);
});

test("a damaged record of a revision is no single value", async () => {
  const { store, reported } = await damagedIn("other 0");
  expect(() => reported(store.state.scrub.log())).toThrow(DamageError);
  expect(reported([])).toEqual([undefined]);
});
