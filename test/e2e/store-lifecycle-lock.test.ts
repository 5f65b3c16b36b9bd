// Proves against a real store that the lock of the lifecycle commands counts as held only while it is.
import { rmSync } from "node:fs";
import { text, utf8 } from "@keelson/base";
import { RpcError, rpcStatus } from "@keelson/ports";
import { etcdserverpb } from "@keelson/wire";
import { afterAll, assert, beforeAll, expect, onTestFinished, test } from "vitest";
import {
  type ClusterLock,
  type LockStore,
  tryClusterLock,
} from "../../libs/installer/machine/src/store/cluster-lock.ts";
import { freePorts } from "../harness/free-ports.ts";
import { loopbackUrls, StoreMembers } from "../harness/store-members.ts";
import { temporaryDirectory } from "./local-cluster.ts";

const { AlarmAction, AlarmType, KV, Lease, Maintenance } = etcdserverpb;

const directory = temporaryDirectory("lock");
let members: StoreMembers;
const channel = () => members.channel(1);
const store: LockStore = { withQuorum: (use) => use(channel()), majorityRuns: () => Promise.resolve(true) };
const entryOf = async (key: string) => (await channel().unary(KV.Range, { key: utf8(key) })).kvs[0];

beforeAll(async () => {
  const urls = loopbackUrls(await freePorts(3));
  members = new StoreMembers({ directory, token: "lock", urlsOf: () => urls });
  members.spawn(1, { cluster: [1] });
  await members.ready([1], 60_000);
});

afterAll(async () => {
  await members.stop();
  rmSync(directory, { recursive: true, force: true });
});

async function acquire(holder: string): Promise<ClusterLock> {
  const lock = await tryClusterLock(store, holder, "lock");
  assert(lock.kind === "acquired");
  onTestFinished(() => lock.release());
  return lock;
}

test("too many requests do not grant a lock that another command has", async () => {
  await acquire("a");
  const failures = [new RpcError(rpcStatus.resourceExhausted, "etcdserver: too many requests")];
  const busy: LockStore = {
    ...store,
    withQuorum: (use) => (failures.length > 0 ? Promise.reject(failures.pop()) : store.withQuorum(use)),
  };
  expect(await tryClusterLock(busy, "b", "lock")).toEqual({ kind: "held", holder: "a" });
});

test.each([
  ["whose lease has ended", "b"],
  ["whose machine has begun another command", "a"],
])("a holder %s finds that out, and cannot write", async (_, successor) => {
  const first = await acquire("a");
  expect(await first.check()).toBe("held");
  if (successor !== "a") await channel().unary(Lease.LeaseRevoke, { ID: (await entryOf("lock"))?.lease });
  const second = await acquire(successor);
  await second.write(channel(), utf8("rollout"), utf8("second"));
  expect(await first.check()).toBe("lost");
  for (const value of [utf8("first"), undefined])
    await expect(first.write(channel(), utf8("rollout"), value)).rejects.toThrow("lost its lock");
  await first.release();
  expect(await second.check()).toBe("held");
  expect(text((await entryOf("rollout"))?.value ?? utf8(""))).toBe("second");
});

test("on a full store a command goes on, until another one has the lock", async () => {
  const { header } = await channel().unary(Maintenance.Status, {});
  const alarm = { memberID: header?.memberId, alarm: AlarmType.NOSPACE };
  await channel().unary(Maintenance.Alarm, { ...alarm, action: AlarmAction.ACTIVATE });
  const lock = await acquire("a");
  expect(await lock.check()).toBe("held");
  await channel().unary(Maintenance.Alarm, { ...alarm, action: AlarmAction.DEACTIVATE });
  await acquire("b");
  expect(await lock.check()).toBe("lost");
});
