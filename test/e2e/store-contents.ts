// Everything that a client can see of a store or an etcd, in a form that is equal where the contents are: keys at every
// readable revision, the changes in between, leases, users, roles and alarms. And a real etcd on a restored directory.
import { type ChildProcess, spawn } from "node:child_process";
import { closeSync, openSync } from "node:fs";
import { createGrpcClient } from "@keelson/adapters";
import { text, utf8 } from "@keelson/base";
import type { RpcChannel } from "@keelson/ports";
import { etcdserverpb, type mvccpb } from "@keelson/wire";
import { endProcess } from "../harness/end-process.ts";
import { freePorts } from "../harness/free-ports.ts";
import { retried } from "./store-processes.ts";

const { Auth, KV, Lease, Maintenance, Watch } = etcdserverpb;
const everything = { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) };

export type Contents = {
  readonly revision: number;
  readonly compacted: number;
  /** By revision. */
  readonly keys: Readonly<Record<number, readonly string[]>>;
  readonly changes: readonly string[];
  readonly leases: readonly string[];
  readonly users: readonly string[];
  readonly alarms: readonly string[];
};

export async function contentsOf(channel: RpcChannel): Promise<Contents> {
  const { header, compactRevision } = await channel.unary(Maintenance.HashKV, {});
  const revision = header?.revision ?? 0;
  const compacted = Math.max(compactRevision, 0);
  const keys: Record<number, readonly string[]> = {};
  for (let at = Math.max(compacted, 1); at <= revision; at++)
    keys[at] = (await channel.unary(KV.Range, { ...everything, revision: at })).kvs.map(keyText);
  const alarms = await channel.unary(Maintenance.Alarm, {});
  return {
    revision,
    compacted,
    keys,
    changes: await changesOf(channel, compacted + 1, revision),
    leases: await leasesOf(channel),
    users: await usersOf(channel),
    alarms: alarms.alarms.map(({ memberID, alarm }) => `${memberID} ${alarm}`),
  };
}

async function changesOf(channel: RpcChannel, from: number, to: number): Promise<readonly string[]> {
  if (from > to) return [];
  const changes: string[] = [];
  const watch = channel.stream(Watch.Watch);
  watch.send({ createRequest: { ...everything, startRevision: from } });
  for await (const { events } of watch.responses) {
    for (const { type, kv } of events) changes.push(`${type} ${kv === undefined ? "" : keyText(kv)}`);
    if ((events.at(-1)?.kv?.modRevision ?? 0) >= to) break;
  }
  watch.cancel();
  return changes;
}

async function leasesOf(channel: RpcChannel): Promise<readonly string[]> {
  const { leases } = await channel.unary(Lease.LeaseLeases, {});
  const found = leases.map(async ({ ID }) => {
    const { grantedTTL, keys } = await channel.unary(Lease.LeaseTimeToLive, { ID, keys: true });
    return `${ID} ${grantedTTL} ${keys.map(text).sort().join()}`;
  });
  return (await Promise.all(found)).sort();
}

async function usersOf(channel: RpcChannel): Promise<readonly string[]> {
  const { users } = await channel.unary(Auth.UserList, {});
  const { roles } = await channel.unary(Auth.RoleList, {});
  return Promise.all([
    ...users.map(async (name) => `user ${name}: ${(await channel.unary(Auth.UserGet, { name })).roles.join()}`),
    ...roles.map(async (role) => {
      const { perm } = await channel.unary(Auth.RoleGet, { role });
      return `role ${role}: ${perm.map((one) => `${one.permType} ${text(one.key)} ${text(one.rangeEnd)}`).join()}`;
    }),
  ]);
}

function keyText(kv: mvccpb.KeyValue): string {
  const { createRevision, modRevision, version, lease } = kv;
  return `${text(kv.key)}=${text(kv.value)} ${createRevision}/${modRevision}/${version} ${lease}`;
}

/** Something of everything: history on both sides of a compaction, a large value, a lease, users and a role. */
export async function fill(channel: RpcChannel): Promise<void> {
  const put = (key: string, value: string, lease = 0n) =>
    channel.unary(KV.Put, { key: utf8(key), value: utf8(value), lease });
  const { ID } = await channel.unary(Lease.LeaseGrant, { TTL: 6000 });
  for (let i = 0; i < 20; i++) await put(`key/${i % 7}`, `value ${i}`);
  await put("large", "x".repeat(100_000));
  await channel.unary(KV.DeleteRange, { key: utf8("key/3") });
  const { header } = await put("leased", "yes", ID);
  await channel.unary(KV.Compact, { revision: (header?.revision ?? 0) - 2 });
  const success = ["key/1", "new/1", "new/2"].map((key) => ({
    requestPut: { key: utf8(key), value: utf8("at once") },
  }));
  await channel.unary(KV.Txn, { success });
  await channel.unary(KV.DeleteRange, { key: utf8("key/"), rangeEnd: utf8("key/2") });
  await put("key/3", "back again");
  await channel.unary(Auth.RoleAdd, { name: "reader" });
  const perm = { permType: 0, key: utf8("key/"), rangeEnd: utf8("key0") };
  await channel.unary(Auth.RoleGrantPermission, { name: "reader", perm });
  for (const [name, role] of [
    ["root", "root"],
    ["eve", "reader"],
  ] as const) {
    if (name === "root") await channel.unary(Auth.RoleAdd, { name: "root" });
    await channel.unary(Auth.UserAdd, { name, password: `${name}'s` });
    await channel.unary(Auth.UserGrantRole, { user: name, role });
  }
}

/** Throws unless the passwords of `fill` are known. */
export async function logIn(channel: RpcChannel): Promise<void> {
  await channel.unary(Auth.AuthEnable, {});
  await channel.unary(Auth.Authenticate, { name: "eve", password: "eve's" });
  const { token } = await channel.unary(Auth.Authenticate, { name: "root", password: "root's" });
  await channel.unary(Auth.AuthDisable, {}, { metadata: { token } });
}

/** A real etcd of one member. */
export class RestoredEtcd {
  readonly endpoint: string;
  readonly channel: RpcChannel;
  readonly #child: ChildProcess;

  private constructor(endpoint: string, child: ChildProcess) {
    this.endpoint = endpoint;
    this.channel = createGrpcClient().connect(endpoint, undefined);
    this.#child = child;
  }

  /** `program` may name another version than the one on PATH. */
  static async start(dataDir: string, program = "etcd"): Promise<RestoredEtcd> {
    const [client, peer] = (await freePorts(2)).map((port) => `127.0.0.1:${port}`) as [string, string];
    const log = openSync(`${dataDir}.log`, "a");
    const urls = ["--listen-client-urls", `http://${client}`, "--advertise-client-urls", `http://${client}`];
    const args = ["--data-dir", dataDir, ...urls, "--listen-peer-urls", `http://${peer}`];
    const etcd = new RestoredEtcd(client, spawn(program, args, { stdio: ["ignore", log, log] }));
    closeSync(log);
    await retried(() => etcd.channel.unary(KV.Range, { key: new Uint8Array(1) }));
    return etcd;
  }

  async stop(): Promise<void> {
    this.channel.close();
    await endProcess(this.#child, "SIGTERM", 10_000);
  }
}
