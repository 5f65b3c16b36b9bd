// Proves how a three-member store behaves as machines fail: one is down while the others reach their quota and recover;
// then two are lost, and the third reports the loss of quorum and serves what it can; then it continues alone with
// --force-new-cluster. All with self-signed certificates (--auto-tls, --peer-auto-tls).
import { createGrpcClient } from "@keelson/adapters";
import { messageOf, prefixEnd, text, utf8 } from "@keelson/base";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { afterAll, beforeAll, expect, test } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { retried, sleep, StoreProcesses } from "./store-processes.ts";

const { Cluster, KV, Maintenance } = etcdserverpb;
const members = [1, 2, 3] as const;
const ports = await freePorts(members.length * 2);
const url = (member: number, kind: 0 | 1): string => `https://127.0.0.1:${ports[(member - 1) * 2 + kind]}`;
const store = new StoreProcesses(await freePorts(members.length * 3), { members: [...members] });
const channels = members.map((member) =>
  createGrpcClient().connect(url(member, 0).replace("https://", ""), { isUnverified: true }),
);
const [first, , last] = channels as [RpcChannel, RpcChannel, RpcChannel];
const part = { value: new Uint8Array(256 * 1024) };
const partKey = (number: number): Uint8Array => utf8(`part/${number}`);

beforeAll(async () => {
  for (const member of members) start(member);
  await store.ready();
  await retried(() => first.unary(KV.Put, { key: utf8("before"), value: utf8("of three") }));
}, 60_000);

afterAll(async () => {
  for (const channel of channels) channel.close();
  await store.stop();
});

function start(member: number, ...more: readonly string[]): void {
  store.spawn(member, {
    flags: {
      "auto-tls": "true",
      "peer-auto-tls": "true",
      "quota-backend-bytes": String(4 * 1024 ** 2),
      "snapshot-count": "10",
      "snapshot-catchup-entries": "1",
      "listen-client-urls": url(member, 0),
      "advertise-client-urls": url(member, 0),
      "listen-peer-urls": url(member, 1),
      "initial-advertise-peer-urls": url(member, 1),
      "initial-cluster": members.map((of) => `m${of}=${url(of, 1)}`).join(","),
      ...Object.fromEntries(more.map((flag) => /^([^=]*)=(.*)$/.exec(flag)?.slice(1) ?? [flag, "true"])),
    },
  });
}

async function failureOf(call: Promise<unknown>): Promise<string> {
  try {
    await call;
    return "none";
  } catch (error) {
    return messageOf(error);
  }
}

test("a member that was away while the others ran full has what they have now", { timeout: 60_000 }, async () => {
  await store.kill(3);
  let failure = "none";
  for (let i = 0; i < 50 && failure !== "etcdserver: mvcc: database space exceeded"; i++)
    failure = await failureOf(first.unary(KV.Put, { key: partKey(i), ...part }));
  expect(failure).toBe("etcdserver: mvcc: database space exceeded");
  const { header } = await first.unary(KV.DeleteRange, { key: utf8("part/"), rangeEnd: prefixEnd(utf8("part/")) });
  await first.unary(KV.Compact, { revision: header?.revision ?? 0 });
  await retried(() => first.unary(KV.Put, { key: utf8("after"), value: utf8("there is room") }));

  start(3);
  await store.ready();
  const after = await retried(() => last.unary(KV.Range, { key: utf8("after") }));
  expect(after.kvs.map(({ value }) => text(value))).toEqual(["there is room"]);
  const revision = after.header?.revision ?? 0;
  const hashes = await Promise.all([first, last].map((channel) => channel.unary(Maintenance.HashKV, { revision })));
  expect(hashes[1]?.hash).toBe(hashes[0]?.hash);
  await retried(() => last.unary(KV.Put, { key: utf8("after"), value: utf8("through it") }));
});

test("--force-new-cluster is rejected while a member runs that only the log names", { timeout: 60_000 }, async () => {
  await store.kill(3);
  start(3, "force-new-cluster", `initial-cluster=m3=${url(3, 1)}`);
  for (let i = 0; i < 200 && !store.logOf(3).includes("store.not-alone"); i++) await sleep(100);
  expect(store.logOf(3)).toContain("another member of the cluster answers at");
  await store.kill(3);
  start(3);
  await store.ready();
  expect((await retried(() => last.unary(Cluster.MemberList, { linearizable: true }))).members).toHaveLength(3);
});

test("the last of three says that the others are missing, and reads what it has", { timeout: 60_000 }, async () => {
  await Promise.all([store.kill(1), store.kill(2)]);
  const key = utf8("before");
  expect(await failureOf(last.unary(KV.Put, { key, value: utf8("lost") }))).toMatch(
    /^etcdserver: (no leader|request timed)/,
  );
  expect(await failureOf(last.unary(KV.Range, { key }))).toBe("etcdserver: no leader");
  const { kvs } = await last.unary(KV.Range, { key, serializable: true });
  expect(kvs.map(({ value }) => text(value))).toEqual(["of three"]);
  expect(store.logOf(3)).toMatch(/"slow request".*"failure":"etcdserver: no leader"/);
  for (let i = 0; i < 60 && !store.logOf(3).includes('"away"'); i++) await sleep(250);
  expect(store.logOf(3)).toMatch(/"away":\["m1 [^"]*","m2 [^"]*"\].*--force-new-cluster/);
});

test("it goes on with what it has", { timeout: 60_000 }, async () => {
  const before = (await last.unary(Maintenance.Status, {})).header;
  await store.kill(3);
  start(3, "force-new-cluster");
  await store.ready();
  const { kvs } = await retried(() => last.unary(KV.Range, { key: utf8("before") }));
  expect(kvs.map(({ value }) => text(value))).toEqual(["of three"]);
  await retried(() => last.unary(KV.Put, { key: utf8("after"), value: utf8("alone") }));
  expect((await last.unary(Cluster.MemberList, {})).members.map(({ name }) => name)).toEqual(["m3"]);
  const after = (await last.unary(Maintenance.Status, {})).header;
  expect(after?.clusterId).not.toBe(before?.clusterId);
  expect(await failureOf(last.unary(KV.Range, { key: utf8("before"), revision: before?.revision ?? 0 }))).toContain(
    "compacted",
  );
});

test("a second member is not forced beside it", { timeout: 60_000 }, async () => {
  start(1, "force-new-cluster");
  expect(await store.ended(1)).toBe(1);
  expect(store.logOf(1)).toContain(`a recovered store already runs at ${url(3, 1)}`);
});
