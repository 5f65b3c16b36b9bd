// Tests how often the cache asks a runtime for its events after a failure.
import { RpcError, rpcStatus, type RpcStatusCode } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, it } from "vitest";
import { RuntimeCache, type RuntimeCacheOptions } from "./runtime-cache.ts";

async function callsInOneHour(status: RpcStatusCode) {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const { logger } = silentTelemetry;
  const calls = { events: 0, lists: 0 };
  const failing = { [Symbol.asyncIterator]: () => ({ next: () => Promise.reject(new RpcError(status, "failed")) }) };
  const client = {
    events() {
      calls.events++;
      return { responses: failing, cancel: () => undefined };
    },
    async pods() {
      calls.lists++;
      return new Map();
    },
  };
  const metrics = { relistInterval: { record: () => undefined }, time: (_histogram: unknown, call: unknown) => call };
  const scope = createScope("test", { clock, onFailure: (_path, error) => expect.fail(String(error)) });
  const options = { client, clock, logger, metrics, onChange: () => undefined };
  new RuntimeCache(options as unknown as RuntimeCacheOptions).start(scope);
  await new Promise((resolve) => setImmediate(resolve));
  await clock.advance(3_600_000);
  await scope.stop();
  return calls;
}

it("asks an unavailable runtime for events every five seconds", async () => {
  expect(await callsInOneHour(rpcStatus.unavailable)).toEqual({ events: 721, lists: 3_600 });
});

it("asks a runtime without events every ten minutes, and relists every second", async () => {
  expect(await callsInOneHour(rpcStatus.unimplemented)).toEqual({ events: 7, lists: 3_600 });
});
