// Proves that a member converts data in format 1 completely: a member killed after leases, users, a compaction and changes that are
// only in its WAL, and one killed while it received a snapshot. test/compat/README.md says how they were made.
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { must, text, utf8 } from "@keelson/base";
import { etcdserverpb, type mvccpb } from "@keelson/wire";
import { afterAll, beforeAll, expect, test } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { retried, sleep, StoreProcesses } from "./store-processes.ts";

const { Auth, KV, Lease } = etcdserverpb;
const archive = join(import.meta.dirname, "../compat/format-1/store.tar.gz");
/** The member's identity is made of them; it listens where the others of these tests do. */
const peerUrl = "http://127.0.0.1:7402";
const flags = { "initial-cluster": `m1=${peerUrl}`, "initial-advertise-peer-urls": peerUrl };
const everything = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };
let store: StoreProcesses;

beforeAll(async () => {
  store = await StoreProcesses.start({ members: [1], archive, flags });
}, 60_000);

afterAll(async () => {
  await store.stop();
});

/** Every key as it was at a revision; default: now. */
async function read(revision = 0) {
  const { header, kvs } = await store.channel(1).unary(KV.Range, { ...everything, revision });
  return { revision: header?.revision, kvs, valueOf: (key: string) => text(find(kvs, key).value) };
}

function find(kvs: readonly mvccpb.KeyValue[], key: string): mvccpb.KeyValue {
  return must(
    kvs.find((kv) => text(kv.key) === key),
    `there is a key ${key}`,
  );
}

test.each(["first", "second"])(
  "every key, its history, leases and users are there after the %s start",
  async (start) => {
    await retried(() => store.channel(1).unary(KV.Range, everything)); // there is a leader
    const now = await read();
    expect(now.revision).toBe(52);
    expect(now.kvs).toHaveLength(44);
    expect(find(now.kvs, "plain")).toMatchObject({
      createRevision: 2,
      modRevision: 52,
      version: 7,
      value: utf8("last 3"),
    });
    expect([now.valueOf("schlüssel"), now.valueOf("big")]).toEqual(["größer als ASCII", "z".repeat(3000)]);

    const before = await read(44);
    expect([before.valueOf("plain"), before.valueOf("many/7")]).toEqual(["three", "value 7"]);
    await expect(read(9)).rejects.toThrow("required revision has been compacted");

    const ID = find(now.kvs, "leased").lease;
    expect(await store.channel(1).unary(Lease.LeaseTimeToLive, { ID, keys: true })).toMatchObject({
      grantedTTL: 3_000_000_000,
      keys: [utf8("leased")],
    });
    expect(await store.channel(1).unary(Auth.UserGet, { name: "eve" })).toMatchObject({ roles: ["reader"] });
    if (start === "first") {
      expect(store.logOf(1, 100)).toContain('"from":1,"to":4');
      expect(readFileSync(join(store.directory, "m1/data/data.mdb")).includes("größer als ASCII")).toBe(false);
      await store.kill(1);
      store.spawn(1);
      await store.ready();
    }
  },
);

test("a member that was killed while it took over the state of another has its own, and then that", async () => {
  const half = join(import.meta.dirname, "../compat/format-1/half-image.tar.gz");
  const urlOf = (member: number): string => `http://127.0.0.1:${21_370 + member}`;
  const members = new StoreProcesses(await freePorts(9), { members: [1, 3] });
  execFileSync("tar", ["-xzf", half, "-C", members.directory]);
  const start = (member: number): void =>
    members.spawn(member, {
      flags: {
        "listen-peer-urls": urlOf(member),
        "initial-advertise-peer-urls": urlOf(member),
        "initial-cluster": [1, 2, 3].map((of) => `m${of}=${urlOf(of)}`).join(","),
      },
    });
  const keys = async (prefix: string): Promise<number> => {
    const key = utf8(prefix);
    const request = { key, rangeEnd: utf8(`${prefix}~`), serializable: true, countOnly: true };
    return (await members.channel(3).unary(KV.Range, request)).count;
  };
  try {
    start(3);
    expect(await retried(() => keys("early/"))).toBe(10);
    expect(await keys("large/")).toBe(0);
    start(1);
    await members.ready();
    for (let i = 0; i < 300 && (await keys("large/")) < 40; i++) await sleep(100);
    expect([await keys("early/"), await keys("large/"), await keys("n/")]).toEqual([10, 40, 50]);
  } finally {
    await members.stop();
  }
}, 120_000);
