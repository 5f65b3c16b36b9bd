// Proves that every line reaches the sink: through an outage, a rotation, a restart and the deletion of its pod.
import { AppError, createPrng, utf8 } from "@keelson/base";
import { parseLines } from "@keelson/logs";
import type { RuntimeContainer, RuntimePod } from "@keelson/pods";
import { createScope } from "@keelson/process";
import { createMemoryDisk, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { logShippingOf } from "./flags.ts";
import { LogShipper } from "./log-shipper.ts";
import type { LogSink } from "./sinks.ts";

const folder = "/logs/shop_web_u1/app";

/** With `fault`, that is what happens to every batch with lines of the container `bad`. */
async function node(fault?: "fails" | "is rejected") {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const disk = createMemoryDisk();
  await disk.makeDirectory(folder);
  await disk.makeDirectory("/logs/shop_web_u1/bad");
  const state = { isUp: true, exists: true, received: [] as string[] };
  const containers = ["bad", "app"].map((name) => ({ name, attempt: 0, phase: "running" }) as RuntimeContainer);
  const pod: RuntimePod = { uid: "u1", namespace: "shop", name: "web", sandboxes: [], containers };
  const sink: LogSink = {
    name: "store",
    send: async (chunks) => {
      const isBad = chunks.some(({ container }) => container === "bad");
      if (!state.isUp || (isBad && fault === "fails")) throw new AppError("logs.unavailable", "down");
      if (isBad) return chunks;
      state.received.push(...chunks.flatMap(({ lines }) => parseLines(lines).map(({ text }) => text)));
      return [];
    },
  };
  let written = 0;
  const write = async (text: string, time = `12:00:0${written++}`, container = "app"): Promise<void> => {
    const file = await disk.open(`/logs/shop_web_u1/${container}/0.log`, { create: true });
    await file.write(utf8(`2026-01-31T${time}Z stdout F ${text}\n`), await file.size());
    await file.close();
  };
  const start = (): (() => Promise<void>) => {
    const scope = createScope("test", { clock, onFailure: (_, error) => expect.unreachable(String(error)) });
    const shipper = new LogShipper({
      ...{ clock, disk, sink, telemetry: silentTelemetry, logRoot: "/logs", podBytesPerSecond: 0 },
      prng: createPrng(1),
      runtime: { uids: () => (state.exists ? ["u1"] : []), get: () => pod },
      apiPod: () => (state.exists ? { metadata: { uid: "u1", resourceVersion: "7" } } : undefined),
    });
    scope.run("ship", (own) => shipper.run(own));
    return () => scope.stop();
  };
  return { clock, disk, state, write, start };
}

test("lines wait in their files during an outage, also across a rotation and the pod's deletion", async () => {
  const { clock, disk, state, write, start } = await node();
  state.isUp = false;
  await write("one");
  const stop = start();
  await clock.advance(5_000);
  await write("two");
  await disk.rename(`${folder}/0.log`, `${folder}/0.log.20260131-120002`);
  await write("three");
  state.isUp = true;
  await clock.advance(20_000);
  await write("last words");
  await disk.remove(`${folder}/0.log`);
  state.exists = false;
  await clock.advance(5_000);
  expect(state.received).toEqual(["one", "two", "three", "last words"]);
  await stop();
});

test("a restarted kubelet sends what it had not delivered, and nothing else", async () => {
  const { clock, state, write, start } = await node();
  await write("one");
  const stopFirst = start();
  await clock.advance(1_000);
  state.isUp = false;
  await write("two");
  await clock.advance(5_000);
  await stopFirst();
  state.isUp = true;
  const stopSecond = start();
  await clock.advance(1_000);
  expect(state.received).toEqual(["one", "two"]);
  await stopSecond();
});

test("lines are shipped after the clock was set back, also by a restarted kubelet", async () => {
  const { clock, disk, state, write, start } = await node();
  await write("before");
  const stopFirst = start();
  await write("set back", "11:00:00");
  await clock.advance(6_000);
  await stopFirst();
  await disk.remove(`${folder}/0.log`);
  const stopSecond = start();
  await clock.advance(1_000);
  await write("after the restart", "11:00:07");
  await clock.advance(1_000);
  expect(state.received).toEqual(["before", "set back", "after the restart"]);
  await stopSecond();
});

test.each(["fails", "is rejected"] as const)("a run whose batch always %s does not stop another's", async (fault) => {
  const { clock, state, write, start } = await node(fault);
  await write("never taken", undefined, "bad");
  await write("one");
  const stop = start();
  await clock.advance(30_000);
  await write("two");
  await clock.advance(30_000);
  expect(state.received).toEqual(["one", "two"]);
  await stop();
});

test("the flags name a collector by its base URL", () => {
  const problems: string[] = [];
  const parse = (endpoint: string, rate: string): unknown =>
    logShippingOf(
      { "ship-container-logs": true, "container-log-rate-limit": rate, "container-log-otlp-endpoint": endpoint },
      problems,
    ).otlp;
  expect(parse("http://localhost:4318/otlp/", "1Mi")).toEqual({ origin: "http://localhost:4318", path: "/otlp" });
  expect(problems).toEqual([]);
  parse("localhost:4318", "fast");
  expect(problems).toHaveLength(2);
});
