// Proves that recoveries which know nothing of each other begin in the order of their times, and what a wrong clock does.
import { emptyBytes } from "@keelson/base";
import { MemoryStorage } from "@keelson/sim";
import { storepb } from "@keelson/wire";
import { expect, test } from "vitest";
import { createStoreState, type StoreState } from "../src/mod.ts";
import { clockWaitMs, type Rebirth, revisionAt } from "../src/new-history.ts";
import { Harness, key } from "./harness.ts";

const noon = Date.UTC(2027, 0, 1, 12);
const bumpRevision = 1_000_000_000;

function recover(parent: StoreState, clock: Rebirth["clock"]): StoreState {
  const state = createStoreState({ storage: new MemoryStorage() });
  const rebirth: Rebirth = { bumpRevision, markCompacted: true, clock };
  const loader = state.beginLoad({ rebirth });
  for (const chunk of parent.dump().chunks) loader.push(chunk);
  loader.finish();
  return state;
}

function firstStore(): StoreState {
  const harness = new Harness();
  harness.apply({ lineage: { ...storepb.Lineage.decode(emptyBytes), id: "first" } });
  harness.apply({ put: { key: key("a") } });
  return harness.state;
}

test("the clock's revisions are the same in every release", () => {
  expect(revisionAt(noon)).toBe(22_096_800_000_000);
});

test("a later recovery begins above all that an earlier one can have written, from whichever data", () => {
  const first = firstStore();
  const child = recover(first, { nowMs: noon });
  const grandchild = recover(child, { nowMs: noon + 10_000 });
  const secondChild = recover(first, { nowMs: noon + 20_000 });
  expect(grandchild.revision - child.revision).toBe(1_000_000);
  expect(secondChild.revision - grandchild.revision).toBe(1_000_000);
  expect(secondChild.compactedRevision).toBe(secondChild.revision);
});

test("a dump's lineage becomes the parent", () => {
  const lineage = { id: "", ancestors: ["first"], parentRevision: 2, firstRevision: 2 + bumpRevision };
  expect(recover(firstStore(), undefined).lineage).toMatchObject(lineage);
});

test.each([
  ["was never set", { nowMs: 0 }],
  ["is centuries ahead", { nowMs: Date.UTC(2300, 0) }],
  ["is behind the backup's location", { nowMs: noon, lastKnownRevision: revisionAt(noon + 1) }],
])("a clock that %s is refused, or replaced with a bump on request", (_, clock) => {
  expect(() => recover(firstStore(), clock)).toThrow("--ignore-clock");
  expect(() => recover(firstStore(), { ...clock, isProvisional: true })).toThrow("--ignore-clock");
  expect(recover(firstStore(), { ...clock, isIgnored: true }).revision).toBe(2 + bumpRevision);
});

test("a clock is refused if it is behind an earlier recovery, or behind the data's last write", () => {
  const child = recover(firstStore(), { nowMs: noon });
  const behind = "is behind the data (2027-01-01T12:00:00.000Z)";
  expect(() => recover(child, { nowMs: noon - 3_600_000 })).toThrow(behind);
  expect(() => recover(firstStore(), { nowMs: noon - 3_600_000, writtenMs: noon })).toThrow(behind);
});

test("members that were restored at different times are equal, and the first proposal gives their revision", () => {
  const members = [noon, noon + 60_000].map((nowMs) => recover(firstStore(), { nowMs, isProvisional: true }));
  const proposals = [noon + 90_000, noon + 80_000].map((nowMs, i) => ({
    index: i + 2,
    term: 2,
    payload: storepb.Proposal.encode({
      lineage: { ...members[i]?.lineage, id: `${i}`, firstRevision: revisionAt(nowMs) },
    }),
  }));
  for (const state of members) {
    expect(state.applyBatch(proposals as never).map(({ madeRevision }) => madeRevision)).toEqual([false, false]);
    const revision = revisionAt(noon + 90_000);
    expect(state).toMatchObject({ revision, compactedRevision: revision, stateHash: members[0]?.stateHash });
    expect(state.lineage).toMatchObject({ id: "0", firstRevision: revision, awaitsFirstRevision: false });
    while (state.sweep(100));
    expect(state.retainedRevision).toBe(revision);
  }
});

test("a recovery waits for a clock that is just behind, and not for one that is wrong", () => {
  const waits = [60_000, 0, -2_000, -60_000].map((aheadMs) => clockWaitMs(revisionAt(noon), noon + aheadMs));
  expect(waits).toEqual([0, 200, 2_200, 0]);
});

test("a restore without a bump keeps a delete at the compacted revision, where a watch may start", () => {
  const harness = new Harness();
  harness.apply({ put: { key: key("a") } });
  harness.apply({ deleteRange: { key: key("a") } });
  harness.apply({ compaction: { revision: 3 } });
  const file = Buffer.concat([...harness.state.database("3.6.0").chunks]);
  const state = createStoreState({ storage: new MemoryStorage() });
  const loader = state.beginDatabaseLoad({ rebirth: { bumpRevision: 0, markCompacted: false } });
  const reading = loader.read(file.length);
  for (let step = reading.next(); step.done !== true;)
    step = reading.next(file.subarray(step.value.offset, step.value.offset + step.value.length));
  loader.finish();
  expect(state.readRevision(3)?.events).toMatchObject([{ kv: { key: key("a"), version: 0 } }]);
});
