// Proves that a transaction in a client session keeps its identity through all attempts, does not wait for a paused
// member, and takes another identity only if no attempt can have had an effect.
import { utf8 } from "@keelson/base";
import { type RpcChannel, RpcError, rpcStatus } from "@keelson/ports";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { storepb } from "@keelson/wire";
import { expect, test } from "vitest";
import { createEtcdClient } from "./etcd-client.ts";
import { sessionRetryMs } from "./limits.ts";

const applied = { header: { revision: 7 }, succeeded: true, responses: [] };
const replies = {
  applied: () => Promise.resolve({ txn: applied }),
  forgotten: () => Promise.resolve({ forgotten: true }),
  failed: () => Promise.resolve({ failure: { code: rpcStatus.notFound, text: "no such lease" } }),
  silent: () => new Promise(() => undefined),
  lost: () => Promise.reject(new RpcError(rpcStatus.unavailable, "connection lost")),
  denied: () => Promise.reject(new RpcError(rpcStatus.permissionDenied, "etcdserver: permission denied")),
  unsupported: () => Promise.reject(new RpcError(rpcStatus.unimplemented, "unknown service")),
};

/** Two members, which answer the attempts in a session as the script says, and then apply them. */
function storeWith(script: (keyof typeof replies)[]) {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const attempts: string[] = [];
  const paused = new Set<string>();
  let sessions = 0;
  const connect = (member: string) => {
    const unary = async ({ path }: { path: string }, request: storepb.SessionTxnRequest) => {
      const isInSession = path === storepb.Sessions.Txn.path;
      if (path.endsWith("/Txn"))
        attempts.push(`${member} ${isInSession ? `${request.session}/${request.sequence}` : "plain"}`);
      if (paused.has(member)) return replies.silent();
      if (path === storepb.Sessions.Open.path) return { session: ++sessions };
      return isInSession ? replies[script.shift() ?? "applied"]() : { ...applied, kvs: [] };
    };
    return { unary, close: () => undefined } as unknown as RpcChannel;
  };
  const client = createEtcdClient({
    rpcClient: { connect },
    endpoints: ["a", "b"],
    tls: undefined,
    clock,
    telemetry: silentTelemetry,
  });
  const put = async (withinMs = 1_500) => {
    let result = "pending";
    client.transact({ success: [{ requestPut: { key: utf8("k") } }] }).then(
      () => (result = "ok"),
      (error: { code: string }) => (result = error.code),
    );
    await clock.advance(withinMs);
    return result;
  };
  return { client, clock, put, attempts, paused };
}

test.each([
  [["lost", "lost"], "ok", ["a 1/1", "b 1/1", "a 1/1"]],
  [["silent"], "ok", ["a 1/1", "a 1/1"]],
  [["forgotten"], "ok", ["a 1/1", "a 2/1"]],
  [["unsupported"], "ok", ["a 1/1", "a plain"]],
  [["denied"], "store.failed", ["a 1/1"]],
  [["lost", "failed"], "store.failed", ["a 1/1", "b 1/1"]],
  [["lost", "forgotten"], "store.uncertain", ["a 1/1", "b 1/1"]],
  [["lost", "unsupported"], "store.uncertain", ["a 1/1", "b 1/1"]],
  [["lost", "denied"], "store.uncertain", ["a 1/1", "b 1/1"]],
  [["silent", "forgotten"], "pending", ["a 1/1", "a 1/1"]],
] as const)("after %j a write is %s", async (script, result, attempts) => {
  const store = storeWith([...script]);
  expect([await store.put(), store.attempts]).toEqual([result, attempts]);
});

test("writes and reads bypass a paused member within half a second", async () => {
  const store = storeWith([]);
  await store.put();
  store.paused.add("a");
  const read = store.client.revision();
  expect([await store.put(500), await read, await store.put(1)]).toEqual(["ok", 7, "ok"]);
  expect(store.attempts).toEqual(["a 1/1", "a 1/2", "b 1/2", "b 1/3"]);
});

test("sessions begin once the store is upgraded", async () => {
  const store = storeWith(["unsupported"]);
  await store.put();
  await store.put(sessionRetryMs);
  await store.put();
  expect(store.attempts).toEqual(["a 1/1", "a plain", "a plain", "a 2/1"]);
});
