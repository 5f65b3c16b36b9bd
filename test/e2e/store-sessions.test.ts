// Proves keelson.store.v1.Sessions on three real members: every member gives a repeated transaction its first response,
// also after all of them were killed, and only to the user who opened the session.
import { utf8 } from "@keelson/base";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb, storepb } from "@keelson/wire";
import { afterAll, beforeAll, expect, test, vi } from "vitest";
import { StoreProcesses } from "./store-processes.ts";

const { Auth, KV } = etcdserverpb;
const { Open, Txn } = storepb.Sessions;
const ids = [1, 2, 3];
let processes: StoreProcesses;
let members: RpcChannel[];
let first: RpcChannel;

beforeAll(async () => {
  processes = await StoreProcesses.start();
  members = ids.map((id) => processes.channel(id));
  first = members[0] as RpcChannel;
}, 60_000);

afterAll(async () => {
  await processes.stop();
});

const putOf = (key: string, lease = 0n) => ({ success: [{ requestPut: { key: utf8(key), prevKv: true, lease } }] });

test("a transaction that is sent to all members at once, and again after their restart, is applied once", async () => {
  const key = utf8("once");
  await first.unary(KV.Put, { key, value: utf8("before") });
  const request = { ...(await first.unary(Open, {})), sequence: 1, lowestOpen: 1, txn: putOf("once") };
  const sendToAll = () => Promise.all(members.map(async (member) => (await member.unary(Txn, request)).txn?.responses));
  const responses = await sendToAll();
  expect(responses[0]).toMatchObject([{ responsePut: { prevKv: { version: 1 } } }]);
  await first.unary(KV.Put, { key, value: utf8("after") });
  for (const id of ids) await processes.kill(id);
  for (const id of ids) processes.spawn(id);
  await processes.ready();
  responses.push(...(await vi.waitFor(sendToAll, { timeout: 30_000 })));
  expect(responses).toEqual(Array(6).fill(responses[0]));
  expect((await first.unary(KV.Range, { key })).kvs).toMatchObject([{ version: 3 }]);
}, 90_000);

test("a failure stays the outcome, although the transaction would now succeed", async () => {
  const request = { ...(await first.unary(Open, {})), sequence: 1, lowestOpen: 1, txn: putOf("leased", 5n) };
  const failure = { text: "etcdserver: requested lease not found" };
  expect(await first.unary(Txn, request)).toMatchObject({ failure });
  await first.unary(etcdserverpb.Lease.LeaseGrant, { ID: 5n, TTL: 60 });
  expect(await first.unary(Txn, request)).toMatchObject({ failure });
});

test("its transactions count as etcd's in the metrics, where dashboards look for the API server's writes", async () => {
  const series = /^grpc_server_handled_total.*"etcdserverpb.KV",grpc_method="Txn",grpc_code="OK"} (\d+)$/m;
  const count = async (): Promise<number> =>
    Number(series.exec(await (await fetch(`http://${processes.endpoint(1)}/metrics`)).text())?.[1]);
  const before = await count();
  await first.unary(Txn, { ...(await first.unary(Open, {})), sequence: 1, lowestOpen: 1, txn: putOf("counted") });
  expect(await count()).toBe(before + 1);
});

test("a session needs a user, has that user's permissions, and serves no other", async () => {
  for (const name of ["root", "ann"]) {
    await first.unary(Auth.UserAdd, { name, password: name });
    await first.unary(Auth.RoleAdd, { name });
    await first.unary(Auth.UserGrantRole, { user: name, role: name });
  }
  await first.unary(Auth.RoleGrantPermission, { name: "ann", perm: { permType: 2, key: utf8("ann") } });
  await first.unary(Auth.AuthEnable, {});
  const login = async (name: string) => ({
    metadata: { token: (await first.unary(Auth.Authenticate, { name, password: name })).token },
  });
  const ann = await login("ann");
  await expect(first.unary(Open, {})).rejects.toThrow("user name is empty");
  const request = { ...(await first.unary(Open, {}, ann)), sequence: 1, lowestOpen: 1, txn: putOf("ann") };
  expect((await first.unary(Txn, request, ann)).txn?.succeeded).toBe(true);
  await expect(first.unary(Txn, { ...request, txn: putOf("once") }, ann)).rejects.toThrow("permission denied");
  expect((await first.unary(Txn, request, await login("root"))).forgotten).toBe(true);
}, 30_000);
