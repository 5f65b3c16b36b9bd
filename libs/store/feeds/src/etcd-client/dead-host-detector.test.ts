// Tests that calls to an unreachable host fail over within a second, and that a slow member on a reachable host is
// waited for.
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
