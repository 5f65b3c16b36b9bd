// Proves that a connection to a host-network pod outlives the silence of its node's pod range, and no more than that,
// and that connections to the API are reset before the others.
import type { ProbeAnswer, Programs } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { ConnectionResetter } from "./connection-resetter.ts";

const entry = (server: string): string =>
  `tcp 6 9 ESTABLISHED src=10.9.1.5 dst=${server} sport=999 dport=80 src=${server} dst=10.9.1.5 sport=80 dport=999\n`;

test("the machine's own address is spared until it stops accepting connections too", async () => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const scope = createScope("test", { clock, onFailure: (_where, error) => expect.fail(String(error)) });
  let table = "";
  let hostAnswer: ProbeAnswer = "accepted";
  const run: Programs["run"] = async (program, _args, options) => {
    if (program === "nft") table = String(options?.input);
    return { code: 0, stderr: "", stdout: program === "nft" ? "" : entry("10.9.2.7") + entry("172.30.0.2") };
  };
  const resetter = new ConnectionResetter({
    clock,
    telemetry: silentTelemetry,
    programs: { run } as Programs,
    tcpChallenges: { send: () => undefined },
    netProbe: { probe: async (address) => (address === "172.30.0.2:80" ? hostAnswer : "silent") },
    healthPort: 10_256,
    placesOf: () => ({
      podCidrs: ["10.9.2.0/24"],
      addresses: ["172.30.0.2"],
      endpoints: [{ address: "172.30.0.2", port: 80 }],
    }),
    resetAfterMs: 8_000,
  });
  let silentMs = 0;
  const resetServersAfter = async (seconds: number): Promise<string[]> => {
    for (let round = 0; round < 2 * seconds; round++) {
      resetter.update(new Map([["n2", (silentMs += 500)]]), scope);
      await clock.advance(500);
    }
    return Array.from(table.matchAll(/999 \. (\S+) \. 80/g), (match) => match[1] ?? "");
  };

  expect(await resetServersAfter(30)).toEqual(["10.9.2.7"]);
  hostAnswer = "silent";
  expect(await resetServersAfter(5)).toEqual(["10.9.2.7"]);
  expect(await resetServersAfter(5)).toEqual(["10.9.2.7", "172.30.0.2"]);
  hostAnswer = "accepted";
  expect(await resetServersAfter(5)).toEqual(["10.9.2.7", "172.30.0.2"]);
  await scope.stop();
});

test("connections to the API's Service are reset early, and once", async () => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const scope = createScope("test", { clock, onFailure: (_where, error) => expect.fail(String(error)) });
  const toApi = entry("172.30.0.2").replace("dst=172.30.0.2", "dst=10.96.0.1");
  const challenged = new Set<string>();
  let table = "";
  const run: Programs["run"] = async (program, _args, options) => {
    if (program === "nft") table = String(options?.input);
    return { code: 0, stderr: "", stdout: program === "nft" ? "" : toApi + entry("10.9.2.7") };
  };
  const resetter = new ConnectionResetter({
    clock,
    telemetry: silentTelemetry,
    programs: { run } as Programs,
    tcpChallenges: { send: (challenges) => challenges.forEach(({ from }) => challenged.add(from.address)) },
    netProbe: { probe: async () => "silent" },
    healthPort: 10_256,
    placesOf: () => ({ podCidrs: ["10.9.2.0/24"], addresses: ["172.30.0.2"], endpoints: [] }),
    resetAfterMs: 8_000,
    apiAddresses: () => ["10.96.0.1"],
  });
  const resetAt = async (silentMs: number): Promise<readonly (readonly string[])[]> => {
    resetter.update(new Map([["n2", silentMs]]), scope);
    await clock.advance(500);
    return [Array.from(table.matchAll(/999 \. (\S+) \. 80/g), (match) => match[1] ?? ""), [...challenged]];
  };

  expect(await resetAt(2_500)).toEqual([[], []]);
  expect(await resetAt(3_000)).toEqual([["172.30.0.2"], ["10.96.0.1"]]);
  expect(await resetAt(8_000)).toEqual([
    ["172.30.0.2", "10.9.2.7"],
    ["10.96.0.1", "10.9.2.7"],
  ]);
  await scope.stop();
});

test.each([
  { resetAfterMs: 8_000, observedFromMs: 2_400 },
  { resetAfterMs: 7_000, observedFromMs: 2_000 },
  { resetAfterMs: 3_000, observedFromMs: 1_600 },
])("with resets after $resetAfterMs ms, traffic is observed from $observedFromMs ms of silence", async (times) => {
  const clock = createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));
  const scope = createScope("test", { clock, onFailure: (_where, error) => expect.fail(String(error)) });
  let silentMs = 0;
  const writes: number[] = [];
  const run: Programs["run"] = async (_program, _args, options) => {
    if (String(options?.input).includes("10.9.2.0/24")) writes.push(silentMs);
    return { code: 0, stderr: "", stdout: "" };
  };
  const resetter = new ConnectionResetter({
    clock,
    telemetry: silentTelemetry,
    programs: { run } as Programs,
    tcpChallenges: { send: () => undefined },
    netProbe: { probe: async () => "silent" },
    healthPort: 10_256,
    placesOf: () => ({ podCidrs: ["10.9.2.0/24"], addresses: [], endpoints: [] }),
    resetAfterMs: times.resetAfterMs,
  });
  for (silentMs of [0, 1_600, 2_000, 2_400, 2_800]) {
    resetter.update(new Map([["n2", silentMs]]), scope);
    await clock.advance(400);
  }
  expect(writes).toEqual([times.observedFromMs]);
  await scope.stop();
});
