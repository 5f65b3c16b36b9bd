// Proves that only a busy client writes to the leader, and that it does not wait for a leader that falls silent.
import type { RpcChannel } from "@keelson/ports";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { createEtcdClient } from "./etcd-client.ts";
import { silentMs } from "./limits.ts";

function setUp() {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const store = { leader: 3n, term: 1, paused: 0n };
  const connect = (endpoint: string) => {
    const memberId = BigInt(endpoint);
    const unary = async () => {
      if (store.paused === memberId) return new Promise(() => undefined);
      const header = { memberId, raftTerm: store.term };
      return { header, leader: store.leader, raftTerm: store.term, session: 1, txn: { header } };
    };
    return { unary, close: () => undefined } as unknown as RpcChannel;
  };
  const world = { rpcClient: { connect }, clock, telemetry: silentTelemetry };
  const client = createEtcdClient({ ...world, endpoints: ["1", "2", "3"], tls: undefined });
  /** Returns the member that answered last. */
  const write = async (count: number, everyMs: number) => {
    let member: bigint | undefined;
    for (let i = 0; i < count; i++) {
      void client.transact({}).then(({ header }) => (member = header?.memberId));
      await clock.advance(everyMs);
    }
    return member;
  };
  return { store, write };
}

test("a client follows the leader while it is busy, and then returns to its first endpoint", async () => {
  const { store, write } = setUp();
  expect(await write(30, 200)).toBe(1n);
  expect(await write(150, 30)).toBe(3n);
  Object.assign(store, { leader: 2n, term: 2 });
  expect(await write(250, 30)).toBe(2n);
  expect(await write(30, 200)).toBe(1n);
});

test("a write at a silent leader is sent to the first endpoint", async () => {
  const { store, write } = setUp();
  expect(await write(150, 30)).toBe(3n);
  store.paused = 3n;
  expect(await write(1, silentMs + 1)).toBe(1n);
});
