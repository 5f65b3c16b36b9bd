// Tests that usage is exposed under upstream's names, and that a pod's usage is the sum of its containers'.
import { expect, test } from "vitest";
import { resourceMetrics } from "./resource-metrics.ts";
import { statsSummary } from "./summary.ts";
import type { ContainerUsage, UsageReport } from "./usage.ts";

const usage = { atMs: 5_000, cpuNanoseconds: 2e9, nanoCores: 1e8, workingSetBytes: 1_000, rssBytes: 900 };
const disk = { capacityBytes: 100, availableBytes: 40, inodes: 10, inodesFree: 4 };
const container = (name: string): ContainerUsage => ({
  ...usage,
  name,
  id: name,
  startedMs: 1_000,
  writtenBytes: 7,
  pod: { uid: "u", namespace: "default", name: "web" },
});
const report: UsageReport = {
  node: { ...usage, name: "node-1", startedMs: 0, availableBytes: 5, disk, images: { ...disk, usedBytes: 30 } },
  containers: [container("a"), container("b")],
};

test("the summary", () => {
  expect(statsSummary(report)).toMatchObject({
    node: { nodeName: "node-1", fs: { usedBytes: 60, inodesUsed: 6 }, runtime: { imageFs: { usedBytes: 30 } } },
    pods: [
      {
        podRef: { name: "web" },
        cpu: { usageNanoCores: 2e8, usageCoreNanoSeconds: 4e9 },
        memory: { workingSetBytes: 2_000 },
        "ephemeral-storage": { usedBytes: 14 },
        containers: [{ name: "a" }, { name: "b" }],
      },
    ],
  });
});

test("the metrics", () => {
  const lines = resourceMetrics(report).split("\n");
  expect(lines).toContain("node_cpu_usage_seconds_total 2 5000");
  expect(lines).toContain('pod_memory_working_set_bytes{namespace="default",pod="web"} 2000 5000');
  expect(lines).toContain('container_cpu_usage_seconds_total{container="b",namespace="default",pod="web"} 2 5000');
});
