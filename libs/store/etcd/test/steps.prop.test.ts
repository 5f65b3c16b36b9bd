// Proves that the size of a step changes nothing. A state with tiny steps follows random histories beside one that never
// pauses (and that model.prop.test.ts compares with the model). In each pause of an entry it must read exactly like the
// other before that entry, also after a crash, through a dump, and while it is swept.
import { deepEqual } from "node:assert/strict"; // many times as fast as `toEqual` on byte arrays
import { concatBytes, createPrng, type Init, must, type Prng, runToEnd, utf8 } from "@keelson/base";
import { MemoryStorage } from "@keelson/sim";
import { etcdserverpb, type storepb } from "@keelson/wire";
import { expect, test } from "vitest";
import {
  type ApplyResult,
  createStoreState,
  keyRange,
  selectEvents,
  selectEventsInSteps,
  type StateEntry,
  type StoreState,
} from "../src/mod.ts";
import { measureEventsInSteps } from "../src/watch-events.ts";
import { Harness, key, rangeRequest } from "./harness.ts";

const seedsMin = 8;
/** Further histories run until every case is reached. */
const seedsMax = 64;
const entriesPerSeed = 70;
const leaseIds = [1n, 2n, 3n];
const everything = { key: key("\0"), rangeEnd: key("\0") };

const cases = ["pause", "crash", "undone", "dump", "large", "foreseen"] as const;
const reached = new Map<string, number>();
const reach = (name: (typeof cases)[number]): void => void reached.set(name, (reached.get(name) ?? 0) + 1);

test("a state that pauses, crashes and is dumped within entries equals one that never pauses", async () => {
  const missing = () => cases.filter((name) => !reached.has(name));
  for (let seed = 1; seed <= seedsMin || (seed <= seedsMax && missing().length > 0); seed++)
    await new Twins(seed).run();
  expect(missing()).toEqual([]);
}, 120_000);

class Twins {
  readonly #prng: Prng;
  readonly #whole = new Harness();
  readonly #storage = new MemoryStorage();
  readonly #stepSize;
  #stepped: StoreState;

  constructor(seed: number) {
    this.#prng = createPrng(`steps-${seed}`);
    this.#stepSize = { rows: this.#prng.pick([1, 2, 5, 40]), bytes: this.#prng.pick([20, 200, 5_000]) };
    this.#stepped = this.#open(this.#storage);
  }

  async run(): Promise<void> {
    const whole = this.#whole;
    const entries = Array.from({ length: entriesPerSeed }, (_, i) => {
      whole.nowMs += this.#prng.below(400);
      return whole.entry(proposalOf(this.#prng, i));
    });
    const foreseen = new Map<number, ApplyResult>();
    for (const [i, entry] of entries.entries()) {
      const result = await this.#applyInSteps(entry, () => {
        for (const ahead of this.#stepped.foresee(entries.slice(i, i + 15))) foreseen.set(ahead.index, ahead);
      });
      const expected = must(whole.state.applyBatch([entry])[0], "an entry has a result");
      this.#compareResults(result, expected);
      const ahead = foreseen.get(entry.index);
      if (ahead !== undefined) reach("foreseen");
      deepEqual((ahead ?? expected).outcome, expected.outcome);
      this.#compare(this.#stepped);
    }
    await this.#checkNothingIsLeft();
  }

  #open(storage: MemoryStorage): StoreState {
    return createStoreState({ storage, stepSize: this.#stepSize });
  }

  async #applyInSteps(entry: StateEntry, foresee: () => void): Promise<ApplyResult> {
    const prng = this.#prng;
    for (let crashes = 0; ;) {
      const [result] = this.#stepped.applyStep([entry]);
      if (result !== undefined) return result;
      reach("pause");
      if (prng.chance(0.2)) foresee();
      if (prng.chance(0.3)) this.#stepped.sweep(3);
      this.#stepped.logMaintenance.reclaim();
      if (prng.chance(0.3)) this.#compare(this.#stepped);
      if (prng.chance(0.03)) this.#compareAfterDump();
      if (crashes < 2 && prng.chance(0.08)) {
        crashes++;
        await this.#crash();
      }
    }
  }

  /** The storage commits what the paused entry has changed so far, and then the machine loses power. */
  async #crash(): Promise<void> {
    reach("crash");
    await this.#storage.flush();
    if (this.#storage.table("a.meta").get(Uint8Array.of(2, 0, 0, 0, 0)) !== undefined) reach("undone");
    this.#storage.crash(this.#prng.fork("crash"));
    this.#stepped = this.#open(this.#storage);
    this.#compare(this.#stepped);
    this.#compareLeaseKeys(this.#stepped);
  }

  #compareAfterDump(): void {
    reach("dump");
    const bytes = concatBytes([...this.#stepped.dump().chunks]);
    // The second one collects each part whole.
    for (const other of [this.#open(new MemoryStorage()), createStoreState({ storage: new MemoryStorage() })]) {
      const loader = other.beginLoad();
      const size = this.#prng.pick([7, 100, 10_000]);
      for (let at = 0; at < bytes.length; at += size) loader.push(bytes.subarray(at, at + size));
      loader.finish();
      this.#compare(other);
      this.#compareLeaseKeys(other);
      const first = Math.max(other.compactedRevision, 2);
      deepEqual(other.scanRevisions(first, 1_000), this.#whole.state.scanRevisions(first, 1_000));
    }
  }

  #compareResults(result: ApplyResult, expected: ApplyResult): void {
    const { outcome, record } = result;
    deepEqual(outcome, expected.outcome);
    deepEqual(record, expected.record);
    this.#compareLeaseKeys(this.#stepped);
    const large = record && this.#stepped.openRevision(record.revision);
    if (large?.isLarge !== true || record === undefined) return;
    reach("large");
    const { key: from, rangeEnd } = spanOf(this.#prng);
    const selection = { range: keyRange(from, rangeEnd), puts: true, deletes: true, prevKv: true };
    deepEqual([...selectEventsInSteps(large, selection, this.#stepSize)].flat(), selectEvents(record, selection));
    const measured = measureEventsInSteps(large, selection, this.#stepSize).reduce((sum, { bytes }) => sum + bytes, 0);
    deepEqual(measured, etcdserverpb.WatchResponse.encode({ events: selectEvents(record, selection) }).length);
  }

  #compare(state: StoreState): void {
    const whole = this.#whole.state;
    deepEqual(summaryOf(state), summaryOf(whole));
    const oldest = Math.max(whole.compactedRevision, 1);
    const past = oldest + this.#prng.below(whole.revision - oldest + 1);
    for (const request of [everything, rangeOf(this.#prng), { ...rangeOf(this.#prng), revision: past }])
      deepEqual(state.range(rangeRequest(request)), whole.range(rangeRequest(request)));
    deepEqual(state.openRevision(whole.revision + 1), undefined);
    deepEqual(state.scanRevisions(whole.revision, 10), whole.scanRevisions(whole.revision, 10));
  }

  #compareLeaseKeys(state: StoreState): void {
    const keysOf = (of: StoreState) =>
      leaseIds.map((id) => of.leases.keys(id).map((one) => Buffer.from(one).toString()));
    deepEqual(keysOf(state), keysOf(this.#whole.state));
    deepEqual(state.sizes().keys, this.#whole.state.sizes().keys);
  }

  /** After everything is deleted and compacted, no row of a crash remains. */
  async #checkNothingIsLeft(): Promise<void> {
    const state = this.#stepped;
    const last = { put: { key: key("last") } };
    state.applyBatch([this.#whole.entry({ deleteRange: everything })]);
    await this.#storage.flush();
    state.applyBatch([this.#whole.entry(last)]);
    state.applyBatch([this.#whole.entry({ compaction: { revision: state.revision } })]);
    while (state.sweep(7));
    state.logMaintenance.purge();
    while (state.logMaintenance.reclaim());
    await this.#storage.flush();
    const rows = (name: string) =>
      ["a", "b"].flatMap((generation) => [...this.#storage.table(`${generation}.${name}`).range(key(""), undefined)]);
    deepEqual(["values", "graves", "history", "lease-keys"].flatMap(rows), []);
    // The format, the metadata, the log's counters, and one file with the last record.
    deepEqual(rows("meta").length, 4);
    deepEqual(this.#storage.files.bytes < 60, true);
  }
}

function summaryOf(state: StoreState): unknown {
  const { appliedIndex, revision, stateHash, clusterTimeMs, liveBytes, compactedRevision } = state;
  const hashing = state.hashKv(0);
  const hash = hashing.ok ? runToEnd(hashing.value as Generator<void, unknown>) : hashing.error;
  const small = { heads: new Map(state.heads), leases: state.leases.list() };
  return { appliedIndex, revision, stateHash, clusterTimeMs, liveBytes, compactedRevision, hash, ...small };
}

function keyOf(prng: Prng): Uint8Array {
  return key(`/registry/${prng.pick(["pods", "roles"])}/${String(prng.below(15)).padStart(2, "0")}`);
}

function spanOf(prng: Prng): { key: Uint8Array; rangeEnd: Uint8Array } {
  if (prng.chance(0.2)) return everything;
  return { key: keyOf(prng), rangeEnd: prng.chance(0.4) ? key("\0") : keyOf(prng) };
}

function rangeOf(prng: Prng): Init<etcdserverpb.RangeRequest> {
  return {
    ...spanOf(prng),
    limit: prng.pick([0, 0, 1, 4]),
    sortOrder: prng.below(3),
    sortTarget: prng.below(5),
    keysOnly: prng.chance(0.2),
    countOnly: prng.chance(0.1),
    minModRevision: prng.chance(0.2) ? prng.below(30) : 0,
  };
}

function putOf(prng: Prng, name = keyOf(prng)): Init<etcdserverpb.PutRequest> {
  const value = utf8(`common-${prng.below(9)}`.padEnd(prng.pick([8, 100, 100, 1_500]), "."));
  return { key: name, value, lease: prng.chance(0.1) ? prng.pick(leaseIds) : 0n };
}

function proposalOf(prng: Prng, number: number): Init<storepb.Proposal> {
  const dice = prng.below(100);
  const id = prng.pick(leaseIds);
  if (dice < 15) return { leaseGrant: { ID: id, TTL: 2 + prng.below(4) } };
  if (dice < 25) return { leaseRenew: { ids: leaseIds.filter(() => prng.chance(0.6)) } };
  if (dice < 30) return { leaseRevoke: { ID: id } };
  if (dice < 35) return { leaseExpire: { id } };
  if (dice < 38) return { compaction: { revision: prng.below(1 + (number >> 1)) } };
  if (dice < 48) return { deleteRange: { ...spanOf(prng), prevKv: prng.chance(0.5) } };
  const names = new Map(Array.from({ length: 8 }, () => keyOf(prng)).map((name) => [name.join(), name]));
  const lease = prng.chance(0.4) ? id : 0n;
  const puts = [...names.values()].map((name) => ({ requestPut: { ...putOf(prng, name), lease } }));
  if (dice < 80) return { txn: { success: puts } };
  // A delete without an end may cover the keys that its own transaction puts, before or after it.
  const remove = { requestDeleteRange: { key: keyOf(prng), rangeEnd: key("\0"), prevKv: prng.chance(0.5) } };
  const read = () => ({ requestRange: rangeOf(prng) });
  const { CompareTarget, CompareResult } = etcdserverpb;
  const compare = { ...spanOf(prng), target: CompareTarget.VERSION, result: CompareResult.LESS, version: 5 };
  const success = [...puts.slice(0, 3), read(), remove, read(), ...puts.slice(3), read()];
  return { txn: { compare: [compare], success, failure: [remove] } };
}
