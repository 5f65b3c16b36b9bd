// The RPCs of etcd's API, on three members of the store and of etcd. The small input is 10,000 keys of 700 bytes, 100 leases with
// ten keys each, and ten roles.
import { join } from "node:path";
import { createGrpcClient } from "@keelson/adapters/grpc";
import { type Init, prefixEnd, utf8 } from "@keelson/base";
import type { RpcChannel, RpcMethod } from "@keelson/ports";
import { etcdserverpb, healthpb, v3electionpb, v3lockpb } from "@keelson/wire";
import { type BenchCluster, type ServerKind, startCluster } from "../store/cluster.ts";
import { fill } from "../store/fill.ts";
import { clientOperations } from "./store-client.ts";
import type { Operation, Place, Subject } from "./timing.ts";

const { Auth, Cluster, KV, Lease, Maintenance, Watch, CompareTarget, SortOrder, SortTarget } = etcdserverpb;
const { Election } = v3electionpb;
const { Lock } = v3lockpb;

const small = { keys: 10_000, leases: 100, roles: 10 } as const;
const valueBytes = 700;
const value = new Uint8Array(valueBytes).fill(7);
const patient = { timeoutMs: 120_000 } as const;
const lasting = { TTL: 3_600 } as const;

type Call = <Request, Response>(method: RpcMethod<Request, Response>, request: Init<Request>) => Promise<Response>;
type Store = { readonly cluster: BenchCluster; readonly channel: RpcChannel; readonly call: Call };

export function rpcSubjects(place: Place): readonly (() => Promise<Subject>)[] {
  return [() => storeSubject("keelson", place, 0), () => storeSubject("etcd", place, 20)];
}

async function storeSubject(kind: ServerKind, { directory, portBase }: Place, portOffset: number): Promise<Subject> {
  const cluster = await startCluster({ kind, directory: join(directory, kind), portBase: portBase + portOffset });
  const endpoint = `127.0.0.1:${(await cluster.leader()).clientPort}`;
  const channel = createGrpcClient().connect(endpoint, undefined);
  const store: Store = { cluster, channel, call: (method, request) => channel.unary(method, request, patient) };
  const library = clientOperations(endpoint);
  let units = 0;
  return {
    name: kind,
    growTo: async (size) => {
      for (; units < size; units++) await addUnit(store, units);
      const { ID: lease } = await store.call(Lease.LeaseGrant, lasting);
      return [
        ...readOperations(store),
        ...writeOperations(store, size),
        ...leaseOperations(store, size, lease),
        ...authOperations(store),
        ...library.operations,
        ...maintenanceOperations(store),
      ];
    },
    stop: () => {
      library.close();
      channel.close();
      return cluster.stop();
    },
  };
}

async function addUnit({ cluster, call }: Store, unit: number): Promise<void> {
  await fill(cluster, { prefix: `data/${unit}/`, keys: small.keys, valueBytes, lease: 0n });
  const addLease = async (_: unknown, i: number): Promise<void> => {
    const { ID: lease } = await call(Lease.LeaseGrant, lasting);
    const puts = Array.from({ length: 10 }, (_key, k) => ({ key: utf8(`leased/${unit}/${i}/${k}`), lease }));
    await call(KV.Txn, { success: puts.map((requestPut) => ({ requestPut })) });
  };
  await Promise.all(Array.from({ length: small.leases }, addLease));
  for (let i = 0; i < small.roles; i++) await call(Auth.RoleAdd, { name: `role-${unit}-${i}` });
}

function below(prefix: string): { readonly key: Uint8Array; readonly rangeEnd: Uint8Array } {
  return { key: utf8(prefix), rangeEnd: prefixEnd(utf8(prefix)) };
}

function storedKey(id: number): Uint8Array {
  return utf8(`data/0/${String((id * 7_919) % small.keys).padStart(9, "0")}`);
}

function readOperations({ call, channel }: Store): readonly Operation[] {
  const all = below("data/");
  const newest = { sortTarget: SortTarget.MOD, sortOrder: SortOrder.DESCEND, limit: 10 };
  const range = (name: string, request: (id: number) => Init<etcdserverpb.RangeRequest>): Operation => ({
    name: `Range: ${name}`,
    call: (id) => call(KV.Range, request(id)),
  });
  const readHistory = async (): Promise<void> => {
    const { count } = await call(KV.Range, { ...below("leased/"), countOnly: true });
    const stream = channel.stream(Watch.Watch, patient);
    stream.send({ createRequest: { ...below("leased/"), startRevision: 1 } });
    let seen = 0;
    for await (const { events, canceled } of stream.responses) {
      if (canceled) throw new Error("the watch was canceled");
      if ((seen += events.length) >= count) break;
    }
    stream.cancel();
  };
  return [
    range("one key", (id) => ({ key: storedKey(id) })),
    range("one key, serializable", (id) => ({ key: storedKey(id), serializable: true })),
    range("a page of 500", (id) => ({ ...all, key: storedKey(id), limit: 500 })),
    range("count", () => ({ ...all, countOnly: true })),
    range("all keys only", () => ({ ...all, keysOnly: true })),
    range("all", () => all),
    range("the ten newest", () => ({ ...all, ...newest })),
    range("changed since a revision", () => ({ ...all, minModRevision: 1_000_000 })),
    { name: "Watch: from the first revision", call: readHistory },
    { name: "Watch: create", call: (id) => first(channel, Watch.Watch, { createRequest: { key: storedKey(id) } }) },
  ];
}

function writeOperations({ call, cluster }: Store, size: number): readonly Operation[] {
  const key = (id: number): Uint8Array => utf8(`written/${id}`);
  const put = (id: number): Promise<unknown> => call(KV.Put, { key: key(id), value });
  const create = (id: number): Promise<unknown> =>
    call(KV.Txn, {
      compare: [{ key: key(id), target: CompareTarget.MOD, modRevision: 0 }],
      success: [{ requestPut: { key: key(id), value } }],
      failure: [{ requestRange: { key: key(id) } }],
    });
  const manyPuts = (id: number): Promise<unknown> => {
    const puts = Array.from({ length: 12 * size }, (_, i) => ({ key: utf8(`written/${id}/${i}`), value }));
    return call(KV.Txn, { success: puts.map((requestPut) => ({ requestPut })) });
  };
  return [
    { name: "Put", call: put },
    { name: "Put: 100 KB", call: (id) => call(KV.Put, { key: utf8(`large/${id % 4}`), value: large(size) }) },
    { name: "Txn: compare-and-swap", call: create },
    { name: "Txn: 12 puts", call: manyPuts },
    { name: "DeleteRange: one key", before: put, call: (id) => call(KV.DeleteRange, { key: key(id) }) },
    {
      name: "DeleteRange: 500 keys",
      before: (id) => fill(cluster, { prefix: `doomed/${id}/`, keys: 500 * size, valueBytes, lease: 0n }),
      call: (id) => call(KV.DeleteRange, below(`doomed/${id}/`)),
    },
  ];
}

function large(size: number): Uint8Array {
  return new Uint8Array(100_000 * size).fill(size);
}

function leaseOperations({ call, channel, cluster }: Store, size: number, lease: bigint): readonly Operation[] {
  const grant = (id: number): Promise<unknown> => call(Lease.LeaseGrant, { ...lasting, ID: BigInt(id) });
  const revoke = (id: number): Promise<unknown> => call(Lease.LeaseRevoke, { ID: BigInt(id) });
  const withKeys = async (id: number): Promise<void> => {
    await grant(id);
    await fill(cluster, { prefix: `expiring/${id}/`, keys: 125 * size, valueBytes, lease: BigInt(id) });
  };
  const lock = async (id: number): Promise<unknown> =>
    call(Lock.Unlock, await call(Lock.Lock, { name: utf8(`locks/${id}`), lease }));
  const lead = async (id: number): Promise<void> => {
    const name = utf8(`elections/${id}`);
    const { leader } = await call(Election.Campaign, { name, lease, value });
    if (leader === undefined) throw new Error("the campaign has no leader");
    await call(Election.Proclaim, { leader, value });
    await call(Election.Leader, { name });
    await first(channel, Election.Observe, { name });
    await call(Election.Resign, { leader });
  };
  return [
    { name: "LeaseGrant", call: grant, after: revoke },
    { name: "LeaseKeepAlive", call: () => first(channel, Lease.LeaseKeepAlive, { ID: lease }) },
    {
      name: "LeaseTimeToLive: 125 keys",
      before: withKeys,
      call: (id) => call(Lease.LeaseTimeToLive, { ID: BigInt(id), keys: true }),
      after: revoke,
    },
    { name: "LeaseLeases", call: () => call(Lease.LeaseLeases, {}) },
    { name: "LeaseRevoke: 125 keys", before: withKeys, call: revoke },
    { name: "Lock, Unlock", call: lock },
    { name: "Campaign … Resign", call: lead },
  ];
}

function authOperations({ call }: Store): readonly Operation[] {
  const addRole = (id: number): Promise<unknown> => call(Auth.RoleAdd, { name: `r${id}` });
  const deleteRole = (id: number): Promise<unknown> => call(Auth.RoleDelete, { role: `r${id}` });
  const addUser = (id: number): Promise<unknown> => call(Auth.UserAdd, { name: `u${id}`, password: "secret" });
  const deleteUser = (id: number): Promise<unknown> => call(Auth.UserDelete, { name: `u${id}` });
  const grantPermission = async (id: number): Promise<void> => {
    await call(Auth.RoleGrantPermission, { name: `r${id}`, perm: below("data/") });
    await call(Auth.RoleGet, { role: `r${id}` });
    await call(Auth.RoleRevokePermission, { role: `r${id}`, ...below("data/") });
  };
  const grantRole = async (id: number): Promise<void> => {
    await call(Auth.UserGrantRole, { user: `u${id}`, role: "role-0-0" });
    await call(Auth.UserGet, { name: `u${id}` });
    await call(Auth.UserRevokeRole, { name: `u${id}`, role: "role-0-0" });
  };
  const changePassword = (id: number): Promise<unknown> =>
    call(Auth.UserChangePassword, { name: `u${id}`, password: "other" });
  return [
    { name: "RoleAdd, RoleDelete", call: (id) => addRole(id).then(() => deleteRole(id)) },
    { name: "RoleGrantPermission, RoleGet, revoke", before: addRole, call: grantPermission, after: deleteRole },
    { name: "UserAdd, UserDelete", call: (id) => addUser(id).then(() => deleteUser(id)) },
    { name: "UserGrantRole, UserGet, revoke", before: addUser, call: grantRole, after: deleteUser },
    { name: "UserChangePassword", before: addUser, call: changePassword, after: deleteUser },
    { name: "RoleList", call: () => call(Auth.RoleList, {}) },
    { name: "UserList", call: () => call(Auth.UserList, {}) },
    { name: "AuthStatus", call: () => call(Auth.AuthStatus, {}) },
  ];
}

function maintenanceOperations({ call, channel }: Store): readonly Operation[] {
  const snapshot = async (): Promise<void> => {
    const stream = channel.stream(Maintenance.Snapshot, patient);
    stream.send({});
    stream.end();
    let bytes = 0;
    for await (const { blob } of stream.responses) bytes += blob.length;
    if (bytes === 0) throw new Error("the snapshot is empty");
  };
  return [
    { name: "Health.Check", call: () => call(healthpb.Health.Check, {}) },
    { name: "Status", call: () => call(Maintenance.Status, {}) },
    { name: "Alarm", call: () => call(Maintenance.Alarm, {}) },
    { name: "MemberList", call: () => call(Cluster.MemberList, { linearizable: true }) },
    { name: "Hash", call: () => call(Maintenance.Hash, {}) },
    // Both sides remember the hash of a revision.
    { name: "HashKV", before: () => call(KV.Put, { key: utf8("new") }), call: () => call(Maintenance.HashKV, {}) },
    { name: "Snapshot", call: snapshot },
    { name: "Defragment", call: () => call(Maintenance.Defragment, {}) },
  ];
}

/** Opens a stream, and ends it after its first response. */
async function first<Request, Response>(
  channel: RpcChannel,
  method: RpcMethod<Request, Response>,
  request: Init<Request>,
): Promise<void> {
  const stream = channel.stream(method, patient);
  stream.send(request);
  if (!method.requestStream) stream.end();
  const { done } = await stream.responses[Symbol.asyncIterator]().next();
  stream.cancel();
  if (done === true) throw new Error(`${method.path} ended without a response`);
}
