// Proves that members which import different snapshots of one store end with the same state, byte for byte.
import { createPrng, must } from "@keelson/base";
import type { BoltReading } from "@keelson/bolt";
import { MemoryStorage } from "@keelson/sim";
import { mvccpb } from "@keelson/wire";
import { expect, test } from "vitest";
import { StateImport } from "../src/database/state-import.ts";
import { Harness, key, rangeRequest } from "./harness.ts";

const everything = { key: key("\0"), rangeEnd: key("\0") };
const lease = { id: 7n, grantedTtlSeconds: 60, deadlineMs: 30_000 };
const auth = { enabled: false, revision: 2, users: [], roles: [{ name: "reader", permissions: [] }] };

function importSnapshot({ state }: Harness): { readonly storage: MemoryStorage; readonly imported: StateImport } {
  const storage = new MemoryStorage();
  const imported = new StateImport(storage);
  const file = Buffer.concat([...state.database("3.6.0").chunks]);
  const reading: BoltReading<void> = imported.load(file.length, state.revision);
  for (let step = reading.next(); step.done !== true;)
    step = reading.next(file.subarray(step.value.offset, step.value.offset + step.value.length));
  return { storage, imported };
}

function keyValues({ state }: Harness): readonly mvccpb.KeyValue[] {
  const answer = state.range(rangeRequest(everything));
  if (!answer.ok) throw new Error(answer.error.text);
  return answer.value.kvs.map((bytes) => mvccpb.KeyValue.decode(new Uint8Array(bytes)));
}

function lastEvents({ state }: Harness): readonly mvccpb.Event[] {
  const { events } = must(state.readRevision(state.revision), "the last revision is recorded");
  const decode = (bytes: Uint8Array): mvccpb.KeyValue => mvccpb.KeyValue.decode(new Uint8Array(bytes));
  return events.map(({ kvBytes, prevKvBytes }) => ({
    type: 0,
    kv: decode(kvBytes),
    prevKv: prevKvBytes && decode(prevKvBytes),
  }));
}

test.for([1, 2, 3, 4, 5, 6, 7, 8])("seed %i", (seed) => {
  const prng = createPrng(seed);
  const source = new Harness();
  source.apply({ leaseGrant: { ID: lease.id, TTL: 60 } });
  const members = [importSnapshot(source)];
  for (let step = 1; step <= 40; step++) {
    const resource = `/registry/r${prng.u32() % 4}`;
    const { madeRevision } =
      prng.u32() % 3 === 0
        ? source.apply({ deleteRange: { key: key(`${resource}/`), rangeEnd: key(`${resource}0`) } })
        : source.put(
            `${resource}/${prng.u32() % 3}`,
            `${step}`.repeat(prng.u32() % 2 === 0 ? 1 : 5_000),
            step % 2 === 0 ? lease.id : 0n,
          );
    if (madeRevision) for (const { imported } of members) imported.replay(source.state.revision, lastEvents(source));
    if (step % 20 !== 0) continue;
    source.apply({ compaction: { revision: source.state.revision - 1 } });
    members.push(importSnapshot(source));
  }
  const { revision } = source.state;
  const resources = [...new Set(members.flatMap(({ imported }) => imported.resources))];
  const dumps = members.map(({ storage, imported }) => {
    expect(imported.range(everything).kvs).toEqual(keyValues(source));
    imported.finish({ revision, lastEvents: lastEvents(source), leases: [lease], auth, resources });
    const member = new Harness(storage);
    expect(keyValues(member)).toEqual(keyValues(source));
    expect(lastEvents(member)).toEqual(lastEvents(source));
    expect(member.state.compactedRevision).toBe(revision);
    expect(member.state.leases.list()).toEqual([lease]);
    expect(member.state.auth.roles()).toEqual(["reader"]);
    member.apply({ leaseRevoke: { ID: lease.id } });
    expect(keyValues(member)).toEqual(keyValues(source).filter((kv) => kv.lease === 0n));
    return Buffer.concat([...member.state.dump().chunks]).toString("hex");
  });
  expect(new Set(dumps).size).toBe(1);
});

test("a delete whose previous value was compacted is still the last revision's event", () => {
  const source = new Harness();
  source.put("kept", "1");
  source.put("gone", "2");
  source.apply({ deleteRange: { key: key("gone") } });
  const { revision } = source.state;
  const events = lastEvents(source).map((event) => ({ ...event, prevKv: undefined }));
  source.apply({ compaction: { revision } });
  const { storage, imported } = importSnapshot(source);
  imported.finish({ revision, lastEvents: events, leases: [], auth, resources: imported.resources });
  const member = new Harness(storage);
  expect(lastEvents(member).map(({ kv }) => kv)).toEqual(events.map(({ kv }) => kv));
  expect(keyValues(member)).toEqual(keyValues(source));
});

test("the files do not grow with the values that are replaced", () => {
  const { storage, imported } = importSnapshot(new Harness());
  const value = new Uint8Array(100_000);
  const last = 601;
  for (let revision = 2; revision <= last; revision++) {
    // Every file gets some values that stay.
    const name = revision % 10 === 0 ? `kept-${revision}` : "replaced";
    const kv = { key: key(name), value, createRevision: 2, modRevision: revision, version: 1, lease: 0n };
    imported.replay(revision, [{ type: 0, kv, prevKv: undefined }]);
    while (imported.reclaim());
  }
  imported.finish({ revision: last, lastEvents: [], leases: [], auth, resources: imported.resources });
  const member = new Harness(storage);
  expect(keyValues(member).map((kv) => kv.value.length)).toEqual(Array.from({ length: 61 }, () => value.length));
  expect(member.state.sizes().totalBytes).toBeLessThan((last * value.length) / 2);
});
