// Proves that a store's lineage survives a Raft snapshot and names the parent after a restore, and that a restore fails
// unless its result has the hash that the store had.
import { emptyBytes } from "@keelson/base";
import { MemoryStorage } from "@keelson/sim";
import { mvccpb, storepb } from "@keelson/wire";
import { expect, test } from "vitest";
import { createStoreState, type DatabaseLoader, type StoreState } from "../src/mod.ts";
import { Harness, key } from "./harness.ts";

const snapshotOf = (state: StoreState): Buffer => Buffer.concat([...state.database("3.6.0").chunks]);
const lineage = (id: string): storepb.Lineage => ({ ...storepb.Lineage.decode(emptyBytes), id });

function restore(file: Uint8Array, replay?: (loader: DatabaseLoader) => void): StoreState {
  const state = createStoreState({ storage: new MemoryStorage() });
  const loader = state.beginDatabaseLoad({ rebirth: { bumpRevision: 100, markCompacted: true } });
  const reading = loader.read(file.length);
  for (let step = reading.next(); step.done !== true;)
    step = reading.next(file.subarray(step.value.offset, step.value.offset + step.value.length));
  replay?.(loader);
  loader.finish();
  return state;
}

function storeWith(...keys: readonly string[]): Harness {
  const harness = new Harness();
  for (const name of keys) harness.apply({ put: { key: key(name), value: new Uint8Array(2_000) } });
  return harness;
}

test("the lineage is in a dump, and not in the state hash", () => {
  const harness = storeWith("a");
  const { stateHash } = harness.state;
  harness.apply({ lineage: lineage("first") });
  const follower = createStoreState({ storage: new MemoryStorage() });
  const loader = follower.beginLoad();
  for (const chunk of harness.state.dump().chunks) loader.push(chunk);
  loader.finish();
  expect([follower.lineage.id, follower.stateHash]).toEqual(["first", stateHash]);
});

test("a restored store has no ID of its own yet, and names its ancestors", () => {
  const harness = storeWith("a", "b");
  harness.apply({ lineage: { ...lineage("parent"), ancestors: ["grandparent"] } });
  const child = restore(snapshotOf(harness.state));
  const ancestors = ["parent", "grandparent"];
  expect(child.lineage).toEqual({
    id: "",
    ancestors,
    parentRevision: 3,
    firstRevision: 103,
    timelineEnds: [],
    awaitsFirstRevision: false,
  });
  expect(restore(snapshotOf(child)).lineage.ancestors).toEqual(ancestors);
});

test("a snapshot in which a key was altered is rejected", () => {
  const file = snapshotOf(storeWith("a-long-key").state);
  file.write("A", file.indexOf("a-long-key"));
  expect(() => restore(file)).toThrow("the keys at revision 2 do not have the hash that they had in the store");
});

test("the changes of another past are rejected, and those of the same are not", () => {
  const file = snapshotOf(storeWith("a", "b").state);
  const replayLastOf =
    ({ state }: Harness) =>
    (loader: DatabaseLoader): void => {
      const events = state.readRevision(4)?.events ?? [];
      const replaced = events.flatMap(({ prevKvBytes }) => (prevKvBytes ? mvccpb.KeyValue.decode(prevKvBytes) : []));
      const changes = events.map(({ kv }) => kv);
      loader.replay(4, changes, replaced);
    };
  expect(restore(file, replayLastOf(storeWith("a", "b", "a"))).revision).toBe(104);
  expect(() => restore(file, replayLastOf(storeWith("b", "a", "a")))).toThrow("do not have the hash");
});

test("only a proposal that names the store's ID as an ancestor replaces it", () => {
  const harness = new Harness();
  for (const id of ["first", "second"]) harness.apply({ lineage: lineage(id) });
  expect(harness.state.lineage.id).toBe("first");
  harness.apply({ lineage: { ...lineage("merged"), ancestors: ["first"] } });
  expect(harness.state.lineage).toMatchObject({ id: "merged", ancestors: ["first"] });
});
