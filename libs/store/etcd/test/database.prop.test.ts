// Proves that etcd's database of a state has all of it: random histories are written as one, read into another store, and
// every readable revision, every event with its previous value, leases, users and roles are the same there.
import { createPrng, type Prng, runToEnd, text, utf8 } from "@keelson/base";
import type { BoltReading } from "@keelson/bolt";
import { StepMeter } from "@keelson/mvcc";
import { MemoryStorage } from "@keelson/sim";
import { mvccpb } from "@keelson/wire";
import { describe, expect, test } from "vitest";
import { createStoreState, readDatabaseStatus, type StoreState } from "../src/mod.ts";
import { type KeyAtRevision, RevisionWindow } from "../src/database/revision-window.ts";
import { Harness, key, rangeRequest } from "./harness.ts";

const everything = { key: key("\0"), rangeEnd: key("\0") };

function fileOf(state: StoreState): Uint8Array {
  const database = state.database("3.6.0");
  const file = Buffer.concat([...database.chunks]);
  expect(file.length).toBe(database.bytes);
  return file;
}

function run<T>(file: Uint8Array, reading: BoltReading<T>): T {
  for (let step = reading.next(); ;) {
    if (step.done === true) return step.value;
    step = reading.next(file.subarray(step.value.offset, step.value.offset + step.value.length));
  }
}

function load(file: Uint8Array, rebirth = { bumpRevision: 0, markCompacted: false }): StoreState {
  const state = createStoreState({ storage: new MemoryStorage() });
  const loader = state.beginDatabaseLoad({ rebirth });
  run(file, loader.read(file.length));
  loader.finish();
  return state;
}

/** Keys at a revision, as text. */
function at(state: StoreState, revision: number): readonly string[] {
  const answer = state.range(rangeRequest({ ...everything, revision }));
  if (!answer.ok) return [answer.error.text];
  return [`count ${answer.value.count}`, ...answer.value.kvs.map((kv) => Buffer.from(kv).toString("latin1"))];
}

function events(state: StoreState): readonly unknown[] {
  return state.scanRevisions(Math.max(state.compactedRevision, 0) + 1, 1e6).map((record) => ({
    revision: record.revision,
    previous: record.previous.size,
    events: record.events.map(({ type, kv, prevKvBytes }) => [
      type,
      kv,
      prevKvBytes && mvccpb.KeyValue.decode(prevKvBytes),
    ]),
  }));
}

function randomHistory(prng: Prng): Harness {
  const harness = new Harness();
  const names = ["a", "b", "/registry/pods/x/y", "/registry/minions/n", `${"L".repeat(1900)}x`];
  const name = (): string => prng.pick(names) + prng.below(4);
  for (const ID of [1n, 2n]) harness.apply({ leaseGrant: { ID, TTL: 100 * Number(ID) } });
  harness.apply({ auth: { roleAdd: { name: "r" } } });
  harness.apply({ auth: { roleGrant: { name: "r", perm: { permType: 2, key: key("a"), rangeEnd: key("b") } } } });
  harness.apply({ auth: { userAdd: { name: "u", password: utf8("hash") } } });
  harness.apply({ auth: { userGrant: { user: "u", role: "r" } } });
  for (let i = prng.below(120); i > 0; i--) {
    if (prng.chance(0.6))
      harness.put(name(), "v".repeat(prng.below(300) * (i % 2 === 0 ? 1 : 16)), BigInt(prng.below(3)));
    else if (prng.chance(0.5))
      harness.apply({ deleteRange: { key: key(name()), rangeEnd: key(prng.pick(["", "\0"])) } });
    else {
      const success = names.map((one) => ({ requestPut: { key: key(one), value: utf8(String(i)) } }));
      harness.apply({ txn: { success: success.slice(prng.below(5)) } });
    }
    harness.nowMs += prng.below(1000);
    if (prng.chance(0.03)) harness.apply({ compaction: { revision: harness.state.revision - prng.below(4) } });
    if (prng.chance(0.1)) harness.state.sweep(1 + prng.below(50));
  }
  return harness;
}

describe("etcd's database of a state", () => {
  test("holds every readable revision, event, lease, user and role", () => {
    let compacted = 0;
    for (let seed = 0; seed < 25; seed++) {
      const { state } = randomHistory(createPrng(`database-${seed}`));
      const file = fileOf(state);
      const copy = load(file);
      const first = Math.max(state.compactedRevision, 1);
      if (first > 1) compacted++;
      expect([copy.revision, copy.compactedRevision, copy.liveBytes]).toEqual([
        state.revision,
        // A compaction at revision 0 removes nothing, and is not written.
        state.compactedRevision || -1,
        state.liveBytes,
      ]);
      for (let revision = first; revision <= state.revision; revision++)
        expect(at(copy, revision), `seed ${seed}, revision ${revision}`).toEqual(at(state, revision));
      expect(events(copy), `seed ${seed}`).toEqual(events(state));
      const leases = (of: StoreState) =>
        [1n, 2n].map((id) => [of.leases.get(id)?.grantedTtlSeconds, of.leases.keys(id).map(text)]);
      expect(leases(copy)).toEqual(leases(state));
      expect([copy.auth.user("u"), copy.auth.role("r"), copy.auth.revision]).toEqual([
        state.auth.user("u"),
        state.auth.role("r"),
        state.auth.revision,
      ]);
      const { totalKeys, storageVersion } = run(file, readDatabaseStatus(file.length));
      expect([totalKeys, storageVersion]).toEqual([state.sizes().keys, "3.6.0"]);
    }
    expect(compacted).toBeGreaterThan(5);
  });

  test("begins another cluster at a raised revision, and goes on from there into a third", () => {
    const { state } = randomHistory(createPrng("raised"));
    const raised = load(fileOf(state), { bumpRevision: 1000, markCompacted: true });
    expect([raised.revision, raised.compactedRevision]).toEqual([state.revision + 1000, state.revision + 1000]);
    expect(at(raised, 0)).toEqual(at(state, 0));
    expect(at(load(fileOf(raised)), 0)).toEqual(at(state, 0));
    const readable = load(fileOf(state), { bumpRevision: 1000, markCompacted: false });
    const third = load(fileOf(readable));
    expect([third.revision, third.compactedRevision]).toEqual([state.revision + 1000, state.compactedRevision]);
    expect(events(third)).toEqual(events(state));
  });
});

test("keys that do not fit one window are put into order in several, those of one revision together", () => {
  const prng = createPrng("window");
  const revisions = Array.from({ length: 5000 }, (_, i) => (i % 10 === 0 ? 7 : 1 + prng.below(2000)));
  const seen: string[] = [];
  let windows = 0;
  const keyOf = (i: number): string => String(i).padStart(6, "0");
  for (let after: KeyAtRevision | undefined; windows === 0 || after !== undefined; windows++) {
    const window = new RevisionWindow(after, new StepMeter({ rows: 10, bytes: Infinity }), {
      rows: 400,
      keyBytes: 2000,
    });
    for (const [i, revision] of revisions.entries()) {
      window.add(revision, utf8(keyOf(i)));
      runToEnd(window.trim());
    }
    for (const found of runToEnd(window.sort())) seen.push(`${found.revision} ${text(found.key)}`);
    after = window.last;
  }
  expect(windows).toBeGreaterThan(10);
  const all = revisions.map((revision, i) => ({ revision, i }));
  const sorted = all.sort((a, b) => a.revision - b.revision || a.i - b.i);
  expect(seen).toEqual(sorted.map(({ revision, i }) => `${revision} ${keyOf(i)}`));
});
