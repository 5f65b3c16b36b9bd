// Tests that a simulated node reports its containers' usage from the first request on.
import { podUidLabel } from "@keelson/pods";
import type { criv1 } from "@keelson/wire/external";
import { expect, it } from "vitest";
import { simulatedUsage } from "./simulated-usage.ts";
import { UsageMeter } from "./usage-meter.ts";

const startedMs = 1_000_000;

/** Half a processor and 64 MiB. */
function statsAt(nowMs: number): criv1.ContainerStats {
  const timestamp = BigInt(nowMs) * 1_000_000n;
  return {
    attributes: { id: "c1", labels: { [podUidLabel]: "pod-1" } },
    cpu: { timestamp, usageCoreNanoSeconds: { value: BigInt(nowMs - startedMs) * 500_000n } },
    memory: { timestamp, workingSetBytes: { value: 67_108_864n } },
  } as unknown as criv1.ContainerStats;
}

it("a simulated node uses what its containers use, from the first question on", async () => {
  let nowMs = startedMs + 4000;
  const meter = new UsageMeter({
    runtime: { containerStats: () => Promise.resolve([statsAt(nowMs)]) },
    clock: { wallMs: () => nowMs, monoMs: () => nowMs },
    startedMs: () => startedMs,
    node: (containers) =>
      Promise.resolve(simulatedUsage(containers, { name: "n1", nowMs, startedMs, allocatable: { memory: "1Gi" } })),
  });
  const halfUsed = { nanoCores: 500_000_000, workingSetBytes: 67_108_864 };
  const expected = { node: { ...halfUsed, availableBytes: 960 * 2 ** 20 }, containers: [halfUsed] };
  expect(await meter.measure()).toMatchObject(expected);
  nowMs += 60_000;
  expect(await meter.measure()).toMatchObject(expected);
});
