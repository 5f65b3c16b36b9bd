// A follower has the proxy's latest report, keeps it through a restart of the proxy, and drops it when the proxy is gone.
import { AppError, utf8 } from "@keelson/base";
import type { HttpClient } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { followAvoidedNodes } from "./follow.ts";

test("the avoided nodes follow the proxy's report, and expire without it", async () => {
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  let body: unknown;
  const http: HttpClient = {
    origin: () => ({
      request: async () => {
        if (body === undefined) throw new AppError("net.unreachable", "connection refused");
        const pieces = async function* () {
          yield utf8(JSON.stringify(body));
        };
        return {
          status: 200,
          headers: { "content-type": "application/json" },
          body: pieces(),
          cancel: () => undefined,
        };
      },
      upgrade: () => expect.unreachable(),
      close: () => undefined,
    }),
  };
  const scope = createScope("test", { clock, onFailure: (_, error) => expect.unreachable(String(error)) });
  const avoidance = followAvoidedNodes({ clock, http, scope, telemetry: silentTelemetry }, "127.0.0.1:10249");
  const endpoints = ["n1", "n2"].map((nodeName) => ({ nodeName, address: "10.0.0.1" }));
  const usedAfter = async (answer: unknown, ms: number) => {
    body = answer;
    await clock.advance(ms);
    return avoidance.nodes.without(endpoints).map(({ nodeName }) => nodeName);
  };
  const report = { version: "a", nodes: [{ name: "n2", verdict: "unreachable", addresses: [] }, null] };
  expect(await usedAfter(undefined, 1_000)).toEqual(["n1", "n2"]);
  expect(await usedAfter(report, 1_000)).toEqual(["n1"]);
  expect(await usedAfter(undefined, 20_000)).toEqual(["n1"]);
  expect(await usedAfter("another program's answer", 20_000)).toEqual(["n1", "n2"]);
  expect(await usedAfter(report, 1_000)).toEqual(["n1"]);
  expect(await usedAfter({ version: "b", nodes: [] }, 1_000)).toEqual(["n1", "n2"]);
});
