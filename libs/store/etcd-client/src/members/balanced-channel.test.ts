// Proves the load balancing over a store's members: round robin, immediate failover from a dead, leaderless or
// unresponsive member, the return to it, and token renewal.
import { utf8 } from "@keelson/base";
import { type RpcCallOptions, type RpcChannel, RpcError, rpcStatus } from "@keelson/ports";
import { createVirtualClock } from "@keelson/sim";
import { etcdserverpb } from "@keelson/wire";
import { expect, test } from "vitest";
import { BalancedChannel } from "./balanced-channel.ts";
import type { Credentials } from "./login.ts";
import { createNamedClient } from "./named-client.ts";

const { Auth, KV } = etcdserverpb;
type Answer = (path: string, options: RpcCallOptions) => unknown;

const serves = (): object => ({ kvs: [] });
const refuses = (): never => {
  throw new RpcError(rpcStatus.unavailable, "connection refused", { unsent: true });
};
const leaderless = (): never => {
  throw new RpcError(rpcStatus.unavailable, "etcdserver: no leader");
};
const silent = (): Promise<never> => new Promise(() => undefined);

/** Members a, b, c, …, whose answers can be changed; `asked` has who was asked, without health probes. */
function start(answers: Answer[], credentials?: Credentials) {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const asked: string[] = [];
  const nameOf = (index: number): string => String.fromCharCode(97 + index);
  const channel = new BalancedChannel({
    clock,
    credentials,
    tls: undefined,
    endpoints: answers.map((_, index) => `10.0.0.${index}:1`),
    names: { addresses: async () => [], services: async () => [] },
    rpcClient: {
      connect: (address) => {
        const index = Number(/\.(\d+):/.exec(address)?.[1]);
        const unary = async ({ path }: { path: string }, request: { key?: Uint8Array }, options: RpcCallOptions) => {
          if (String(request.key) !== String(utf8("health"))) asked.push(nameOf(index));
          const { timeoutMs } = options;
          const late = new Promise((_resolve, reject) => {
            const error = new RpcError(rpcStatus.deadlineExceeded, "deadline exceeded");
            if (timeoutMs !== undefined) clock.after(timeoutMs, () => reject(error));
          });
          return Promise.race([answers[index]?.(path, options), late]);
        };
        return { unary, close: () => undefined } as unknown as RpcChannel;
      },
    },
  });
  const get = () => channel.unary(KV.Range, { key: utf8("k") });
  const put = () => channel.unary(KV.Put, { key: utf8("k") });
  return { clock, asked, channel, answers, get, put };
}

test("members take turns, and who refuses is passed over until it serves again", async () => {
  const { clock, asked, answers, put } = start([serves, serves, serves]);
  for (let i = 0; i < 3; i++) await put();
  expect(asked.splice(0).sort()).toEqual(["a", "b", "c"]);

  answers[1] = refuses;
  for (let i = 0; i < 9; i++) await put();
  expect(asked.splice(0).filter((name) => name === "b")).toHaveLength(1);
  answers[1] = serves;
  for (let i = 0; i < 3; i++) {
    await clock.advance(1_000);
    await put();
  }
  asked.length = 0;
  for (let i = 0; i < 6; i++) await put();
  expect(asked.filter((name) => name === "b")).toHaveLength(2);
});

test("a member without a leader is left, and the call is made elsewhere", async () => {
  const { asked, put } = start([leaderless, serves]);
  for (let i = 0; i < 4; i++) await put();
  expect(asked.filter((name) => name === "a")).toHaveLength(1);
});

test("a write that may have had its effect is not repeated", async () => {
  const lost = (): never => {
    throw new RpcError(rpcStatus.unavailable, "the connection broke");
  };
  const { asked, put } = start([lost, lost]);
  await expect(put()).rejects.toThrow("the connection broke");
  expect(asked).toHaveLength(1);
});

test("a member that stands still keeps nobody who reads, and is not asked again", async () => {
  const { clock, asked, get, put } = start([silent, serves, serves]);
  const reading = Promise.all([get(), get(), get()]);
  await clock.advance(2_000);
  expect(await reading).toHaveLength(3);
  asked.length = 0;
  for (let i = 0; i < 6; i++) await put();
  expect(asked).not.toContain("a");
});

test("a long answer is waited for", async () => {
  const { clock, asked, get, answers } = start([serves, serves]);
  const late = Promise.withResolvers<object>();
  answers[0] = answers[1] = (_path, { timeoutMs }) => (timeoutMs === undefined ? late.promise : serves());
  const reading = get();
  await clock.advance(3_000);
  expect(asked).toHaveLength(1);
  late.resolve({ kvs: ["late"] });
  expect(await reading).toEqual({ kvs: ["late"] });
});

test("a user's token goes with each call, and a new one is got when it has ended", async () => {
  let valid = 0;
  const answer: Answer = (path, { metadata }) => {
    if (path === Auth.Authenticate.path) return { token: `t${++valid}` };
    if (metadata?.["token"] !== `t${valid}`)
      throw new RpcError(rpcStatus.unauthenticated, "etcdserver: invalid auth token");
    return serves();
  };
  const { put } = start([answer, answer], { user: "ann", password: "secret" });
  await put();
  expect(valid).toBe(1);
  valid++; // the members have forgotten it
  await Promise.all([put(), put()]);
  expect(valid).toBe(3);
});

test("a name is all members behind it, an address is itself", async () => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const dialled: string[] = [];
  const unary = async () => serves();
  const connect = (address: string, _tls: unknown, serverName = ""): RpcChannel => {
    dialled.push(`${address} ${serverName}`.trim());
    return { unary, close: () => undefined } as unknown as RpcChannel;
  };
  const names = { addresses: async () => ["10.0.0.1", "10.0.0.2"], services: async () => [] };
  const client = createNamedClient({ connect }, { names, clock });
  for (const address of ["10.0.0.9:1", "[::1]:1", "unix:/run/s", "localhost:1", "store.example:1"]) {
    const channel = client.connect(address, {});
    await channel.unary(KV.Range, { key: utf8("k") });
  }
  expect(dialled.splice(0, 4)).toEqual(["10.0.0.9:1", "[::1]:1", "unix:/run/s", "localhost:1"]);
  expect(dialled).toEqual(["10.0.0.1:1 store.example", "10.0.0.2:1 store.example"]);
});
