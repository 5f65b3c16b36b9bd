// Proves on three real members that a wrong bit in one's index decides no transaction, is never read, and does not travel
// with a snapshot, whether it flips while the member runs or while it is stopped.
import { readFileSync, writeFileSync } from "node:fs";
import { concatBytes, must, text, utf8 } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { afterAll, beforeAll, expect, test } from "vitest";
import { DamagedStore, patiently } from "./damaged-store.ts";
import { retried } from "./store-processes.ts";

const { CompareResult, CompareTarget, KV, Maintenance } = etcdserverpb;
const timeout = 120_000;
const key = utf8("key 0010");

/** A key's row: the key, then `0a 08 KEY 10 CREATED 18 MODIFIED 20 VERSION 2c LENGTH ID`. Its numbers are below 128 here. */
const row = concatBytes([key, Uint8Array.of(0x0a, key.length), key]);
const offsets = { key: 0, modRevision: row.length + 3, valueId: row.length + 8 } as const;

let cluster: DamagedStore;
beforeAll(async () => {
  cluster = await DamagedStore.start();
}, timeout);
afterAll(() => cluster.store.stop());

/** Flips the lowest bit of a field in each copy of the row, because free pages have old ones. */
function flip(member: number, field: keyof typeof offsets): void {
  const path = cluster.path(member, "data/data.mdb");
  const bytes = readFileSync(path);
  expect(bytes.includes(Buffer.from(row))).toBe(true);
  for (let at = bytes.indexOf(row); at >= 0; at = bytes.indexOf(row, at + 1))
    bytes[at + offsets[field]] = (bytes[at + offsets[field]] ?? 0) ^ 1;
  writeFileSync(path, bytes, { flag: "r+" });
}

async function get(member: number, { serializable = false } = {}) {
  const { kvs } = await retried(() => cluster.store.channel(member).unary(KV.Range, { key, serializable }));
  return must(kvs[0], "the key exists");
}

/** Waits until that member alone has repaired itself, and all have every key and no alarm. */
async function expectRepaired(member: number): Promise<void> {
  await expect.poll(() => cluster.takeRepairs(member), patiently).toHaveLength(1);
  expect(await cluster.repaired()).toEqual([[], [], []]);
  expect((await cluster.store.channel(1).unary(Maintenance.Alarm, {})).alarms).toEqual([]);
}

test.each(["stopped", "running"])("a mod revision of a %s member decides no swap", { timeout }, async (when) => {
  const member = ((await cluster.store.leader()) % 3) + 1;
  const { modRevision } = await get(member);
  await cluster.flush();
  if (when === "running") flip(member, "modRevision");
  else await cluster.whileStopped([member], () => flip(member, "modRevision"));
  const swap = {
    compare: [{ key, target: CompareTarget.MOD, result: CompareResult.EQUAL, modRevision: modRevision ^ 1 }],
    success: [{ requestPut: { key, value: utf8("swapped") } }],
  };
  expect(await retried(() => cluster.store.channel(member).unary(KV.Txn, swap))).toMatchObject({ succeeded: false });
  await expectRepaired(member);
});

test.each(["valueId", "key"] as const)(
  "a wrong %s gives neither another value nor none",
  { timeout },
  async (field) => {
    await cluster.flush();
    await cluster.whileStopped([2], () => flip(2, field));
    expect(text((await get(2, { serializable: true })).value)).toBe("the value of key 0010.");
    await expectRepaired(2);
  },
);

test("a leader's wrong row does not reach a member that needs a snapshot", { timeout }, async () => {
  const leader = await cluster.store.leader();
  const other = (leader % 3) + 1;
  await cluster.flush();
  await cluster.whileStopped([other], () => {
    cluster.store.loseDisk(other);
    flip(leader, "valueId");
  });
  for (const member of [other, leader]) {
    expect(text((await get(member)).value)).toBe("the value of key 0010.");
    await expect.poll(() => cluster.takeRepairs(member), patiently).not.toEqual([]);
  }
  expect(await cluster.repaired()).toEqual([[], [], []]);
});
