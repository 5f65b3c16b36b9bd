// Proves that a change of users or roles takes effect at once even on a lagging member, so the result of the next call
// does not depend on the member.
import { assert, type Init, messageOf, utf8 } from "@keelson/base";
import type { RpcCallContext, RpcMetadata, StreamHandler, UnaryHandler } from "@keelson/ports";
import { etcdserverpb, type storepb } from "@keelson/wire";
import { afterEach, beforeEach, expect, test } from "vitest";
import type { StoreNode } from "../member/store-node.ts";
import { Cluster, has, ids } from "../../../../test/sim/store/virtual-cluster.ts";
import { Shedding } from "../shedding/shedding.ts";
import { guarded } from "./guard.ts";
import { kvService } from "./kv.ts";
import { StopSignal } from "./stop-signal.ts";
import { watchService } from "./watch.ts";

const { KV, Watch } = etcdserverpb;
const token = "abcdefghijklmnop.1";
const key = utf8("k");
const readWrite = 2;

type Method = typeof KV.Put | typeof KV.Range | typeof KV.DeleteRange;

let cluster: Cluster;
let leader: StoreNode;
let member: StoreNode;

async function change(auth: Init<storepb.AuthChange>): Promise<void> {
  expect((await cluster.done(leader.proposer.propose({ auth }))).outcome.ok).toBe(true);
}

const logIn = () => change({ login: { user: "ann", token, revision: leader.state.auth.revision } });
const grant = () => change({ roleGrant: { name: "app", perm: { permType: readWrite, key } } });
const revoke = () => change({ roleRevoke: { role: "app", key } });

function cutOff(isCut: boolean): void {
  for (const id of ids) cluster.network.cut(member.options.raft.memberId, id, isCut);
}

/** What is done meanwhile is acknowledged, and the member does not know of it. */
async function behindItsBack(work: () => Promise<void>): Promise<void> {
  await cluster.done(member.barrier.wait());
  cutOff(true);
  await work();
  cutOff(false);
  expect(member.state.appliedIndex).toBeLessThan(leader.state.appliedIndex);
}

function handlerOf<Handler>({ path }: { readonly path: string }): Handler {
  const shedding = new Shedding({ ...member.options, group: member.group });
  const services = [...kvService(member), ...watchService(member, new StopSignal(), shedding)];
  const registrations = guarded(member, services, { slowMs: 60_000, timed: false, shedding });
  return registrations.find(({ method }) => method.path === path)?.handler as Handler;
}

const nothing = (): void => undefined;

function contextOf(metadata: RpcMetadata): RpcCallContext {
  return { metadata, peer: "client", peerCommonName: undefined, cancelled: false, onCancel: nothing, onClose: nothing };
}

/** "ok", or the words of the refusal. */
function call(method: Method, request: object, metadata: RpcMetadata = { token }): Promise<string> {
  const handler = handlerOf<UnaryHandler<unknown, unknown>>(method);
  const answer = handler(method.decodeRequest(method.encodeRequest(request)), contextOf(metadata));
  return cluster.done(answer).then(() => "ok", messageOf);
}

beforeEach(async () => {
  cluster = new Cluster();
  for (const id of ids) await cluster.start(id);
  leader = await cluster.leader();
  member = await cluster.follower();
  for (const name of ["root", "ann"]) await change({ userAdd: { name, password: utf8("hash") } });
  await change({ roleAdd: { name: "app" } });
  await change({ userGrant: { user: "root", role: "root" } });
  await change({ userGrant: { user: "ann", role: "app" } });
  await grant();
  await change({ enable: {} });
  await logIn();
});

afterEach(() => {
  assert(cluster.failures.length === 0, "no loop failed", { failures: cluster.failures });
  for (const id of ids) cluster.kill(id);
});

test.each([KV.Put, KV.Range, KV.DeleteRange])("$path is denied once its permission is revoked", async (method) => {
  await behindItsBack(revoke);
  expect(await call(method, { key })).toBe("etcdserver: permission denied");
  expect(has(leader, "k")).toBe(false);
});

test.each([KV.Put, KV.Range, KV.DeleteRange])("$path is allowed once its permission is granted", async (method) => {
  await revoke();
  await behindItsBack(grant);
  expect(await call(method, { key })).toBe("ok");
});

test("a change that concerns somebody else fails no write, and the write is made once", async () => {
  await behindItsBack(() => change({ roleAdd: { name: "other" } }));
  const { revision } = leader.state;
  expect(await call(KV.Put, { key })).toBe("ok");
  expect(member.state.revision).toBe(revision + 1);
});

test("a token ends with its password", async () => {
  await behindItsBack(() => change({ userPassword: { name: "ann", password: utf8("new") } }));
  expect(await call(KV.Put, { key })).toBe("etcdserver: invalid auth token");
});

test("no name is asked for once users are turned off", async () => {
  await behindItsBack(() => change({ disable: {} }));
  expect(await call(KV.Put, { key }, {})).toBe("ok");
});

test.each([KV.Put, KV.Range])("$path knows a token from the moment users are turned on", async (method) => {
  await change({ disable: {} });
  await behindItsBack(() => change({ enable: {} }).then(logIn));
  expect(await call(method, { key })).toBe("ok");
  expect(await call(method, { key }, {})).toBe("etcdserver: user name is empty");
});

test("a watch is made once its permission is granted", async () => {
  await revoke();
  await behindItsBack(grant);
  const first = Promise.withResolvers<unknown>();
  const send = (sent: unknown): boolean => {
    first.resolve(sent instanceof Uint8Array ? Watch.Watch.decodeResponse(sent) : sent);
    return true;
  };
  async function* requests() {
    yield Watch.Watch.decodeRequest(Watch.Watch.encodeRequest({ createRequest: { key } }));
  }
  const sink = { send, flushHeaders: nothing, drained: async () => undefined };
  void handlerOf<StreamHandler<unknown, unknown>>(Watch.Watch)(requests(), sink, contextOf({ token }));
  const response = await cluster.done(first.promise);
  expect(response).toMatchObject({ created: true });
  expect(response).not.toMatchObject({ canceled: true });
});

test("a member without a leader refuses at once, by what it knows", async () => {
  await revoke();
  await cluster.done(member.barrier.wait());
  cutOff(true);
  await cluster.clock.until(() => member.group.leader === undefined, 5_000);
  expect(member.group.leader).toBeUndefined();
  const sinceMs = cluster.clock.monoMs();
  expect(await call(KV.Range, { key, serializable: true })).toBe("etcdserver: permission denied");
  expect(cluster.clock.monoMs() - sinceMs).toBeLessThan(50);
});
