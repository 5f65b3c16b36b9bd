// Tests the eviction thresholds and the order in which pods are evicted.
import type { Pod } from "@keelson/api";
import { expect, test } from "vitest";
import type { ContainerUsage, NodeUsage } from "../stats/usage.ts";
import { defaultThresholds, parseThresholds, shortages } from "./thresholds.ts";
import { rankForEviction } from "./eviction-order.ts";

const roomy = { capacityBytes: 1000, availableBytes: 500, inodes: 100, inodesFree: 50 };
const usage = { atMs: 0, cpuNanoseconds: 0, nanoCores: 0, workingSetBytes: 2 ** 30, rssBytes: 0 };
const node = (change: Partial<NodeUsage>): NodeUsage => ({
  ...usage,
  name: "n",
  startedMs: 0,
  availableBytes: 2 ** 30,
  disk: roomy,
  images: { ...roomy, usedBytes: 1 },
  ...change,
});

test.each([
  [{}, []],
  [{ availableBytes: 99 * 2 ** 20 }, ["memory.available"]],
  [{ disk: { ...roomy, availableBytes: 99 } }, ["nodefs.available"]],
  [{ disk: { ...roomy, inodesFree: 4 } }, ["nodefs.inodesFree"]],
  [{ disk: { ...roomy, inodes: 0, inodesFree: 0 } }, []],
  [{ images: { ...roomy, usedBytes: 1, availableBytes: 149 } }, ["imagefs.available"]],
])("%j is short of %j", (change, signals) => {
  const parsed = parseThresholds(defaultThresholds.split(","));
  expect(parsed.ok && shortages(node(change), parsed.thresholds).map(({ signal }) => signal)).toEqual(signals);
});

test("a threshold that cannot be read is named", () => {
  expect(parseThresholds(["memory.available<100Mi", "memory<1Gi", "nodefs.available<110%"])).toMatchObject({
    ok: false,
    problems: [expect.stringContaining('"memory<1Gi"'), expect.stringContaining("110%")],
  });
});

test("who takes more than it asked for goes first, then who matters least", () => {
  const pod = (name: string, request: string, priority = 0): Pod => ({
    metadata: { name, uid: name },
    spec: { priority, containers: [{ name: "c", resources: { requests: { memory: request } } }] },
  });
  const uses = (name: string, bytes: number): ContainerUsage => ({
    ...usage,
    workingSetBytes: bytes,
    name: "c",
    id: name,
    startedMs: 0,
    writtenBytes: 0,
    pod: { uid: name, namespace: "d", name },
  });
  const pods = [
    pod("modest", "1000"),
    pod("greedy", "10"),
    pod("greedier", "10"),
    pod("important", "10", 100),
    pod("critical", "0", 2_000_001_000),
  ];
  const used = [
    uses("modest", 900),
    uses("greedy", 100),
    uses("greedier", 200),
    uses("important", 900),
    uses("critical", 9e9),
  ];
  expect(rankForEviction(pods, used, "memory").map(({ metadata }) => metadata?.name)).toEqual([
    "greedier",
    "greedy",
    "important",
    "modest",
  ]);
});
