// Tests that calls to an unreachable host fail over within a second, that a stuck member is left only for one that
// commits writes, and that slow or distant members are waited for.
import { type NetProbe, type RpcChannel, type RpcClient, RpcError, rpcStatus } from "@keelson/ports";
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { Endpoints } from "./endpoints.ts";
import { probeMs, silentMs } from "./limits.ts";

const method = { path: "/a/call" } as Parameters<RpcChannel["unary"]>[0];

test.each([
  { what: "is gone", probes: ["silent", "silent"], answer: "two", afterMs: silentMs + probeMs[0] + probeMs[1] },
  { what: "lost a packet", probes: ["silent", "accepted"], answer: "one", afterMs: 3_000 },
  { what: "is busy", probes: ["accepted"], answer: "one", afterMs: 3_000 },
] as const)("a machine that $what", async ({ probes, answer, afterMs }) => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const rpcClient: RpcClient = {
    connect: (name) => {
      const { promise: closed, reject: close } = Promise.withResolvers<never>();
      closed.catch(() => undefined);
      const delayMs = name === "one" ? 3_000 : 0;
      return {
        unary: () => Promise.race([closed, new Promise((resolve) => clock.after(delayMs, () => resolve(name)))]),
        close: () => close(new RpcError(rpcStatus.canceled, "closed")),
      } as unknown as RpcChannel;
    },
  };
  let probed = 0;
  const probe: NetProbe = {
    probe: (address, timeoutMs) => {
      expect(address).toBe("one");
      const found = probes[probed++ % probes.length] ?? "accepted";
      return new Promise((resolve) => void clock.after(found === "silent" ? timeoutMs : 0, () => resolve(found)));
    },
  };
  const endpoints = new Endpoints({ rpcClient, endpoints: ["one", "two"], tls: undefined, clock, probe });
  const startedMs = clock.monoMs();
  const answered: unknown[] = [];
  void endpoints.call(async (channel) => answered.push(await channel.unary(method, {}), clock.monoMs() - startedMs));
  await clock.advance(10_000);
  expect(answered).toEqual([answer, afterMs]);
});

/** Calls once. Each member answers after its delay, a write also after `commitMs`, and probes of its port take `roundTripMs`. */
async function callOnce(delays: Record<string, number>, roundTripMs = 0, commitMs = 0) {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const rpcClient: RpcClient = {
    connect: (name) => {
      const { promise: closed, reject: close } = Promise.withResolvers<never>();
      closed.catch(() => undefined);
      const unary = ({ path }: typeof method, _request: unknown, { timeoutMs }: { timeoutMs: number }) => {
        const { promise, resolve, reject } = Promise.withResolvers<string>();
        clock.after((delays[name] ?? 0) + (path.endsWith("/Txn") ? commitMs : 0), () => resolve(name));
        clock.after(timeoutMs, () => reject(new RpcError(rpcStatus.deadlineExceeded, "too late")));
        return Promise.race([closed, promise]);
      };
      return { unary, close: () => close(new RpcError(rpcStatus.canceled, "closed")) } as unknown as RpcChannel;
    },
  };
  const probe: NetProbe = {
    probe: (_address, timeoutMs) =>
      new Promise((resolve) => {
        clock.after(Math.min(timeoutMs, roundTripMs), () => resolve(roundTripMs < timeoutMs ? "accepted" : "silent"));
      }),
  };
  const endpoints = new Endpoints({ rpcClient, endpoints: Object.keys(delays), tls: undefined, clock, probe });
  const startedMs = clock.monoMs();
  const call = endpoints.call(async (channel, { timeoutMs, ambiguous }) => {
    const by = await channel.unary(method, {}, { timeoutMs });
    return { by, ambiguous, afterMs: clock.monoMs() - startedMs };
  });
  await clock.advance(40_000);
  return call;
}

test("a stuck member is left after four seconds for one that serves", async () => {
  expect(await callOnce({ one: 60_000, two: 0 })).toEqual({ by: "two", ambiguous: true, afterMs: 4_000 });
});

test("a member is waited for while the others are as slow", async () => {
  expect(await callOnce({ one: 20_000, two: 20_000 })).toEqual({ by: "one", ambiguous: false, afterMs: 20_000 });
});

test("a host whose round trips outlast the probes is not taken for dead a second time", async () => {
  expect(await callOnce({ one: 900 }, 300)).toMatchObject({ by: "one" });
});

test("a member is not left for one that serves reads while no write commits", async () => {
  expect(await callOnce({ one: 10_000, two: 0 }, 0, 10_000)).toEqual({ by: "one", ambiguous: false, afterMs: 10_000 });
});
