// Both cgroup versions give the same figures, and a deleted pod's usage is kept for a while.
import { expect, it } from "vitest";
import { parseCgroupStats, parseNetDev } from "./kernel-stats.ts";
import { RecentUsage, workloadsOf } from "./recent-usage.ts";
import type { ContainerUsage, UsageReport } from "./usage.ts";

it("reads cgroup v1 and v2 alike", () => {
  const v1 = {
    "cpu.stat": "nr_periods 10\nnr_throttled 4\nthrottled_time 1500000000\n",
    "memory.stat": "cache 1\ntotal_cache 30\ntotal_swapcached 9\ntotal_swap 5\n",
    "memory.usage_in_bytes": "100\n",
    "blkio.throttle.io_serviced": "8:0 Read 1\n8:0 Write 2\n8:0 Total 3\nTotal 3\n",
    "blkio.throttle.io_service_bytes": "8:0 Read 512\n8:0 Write 1024\n",
  };
  const v2 = {
    "cpu.stat": "usage_usec 7\nnr_periods 10\nnr_throttled 4\nthrottled_usec 1500000\n",
    "memory.stat": "file_mapped 2\nfile 30\n",
    "memory.current": "100\n",
    "memory.swap.current": "5\n",
    "io.stat": "8:0 rbytes=512 wbytes=1024 rios=1 wios=2 dbytes=0 dios=0\n",
  };
  const disks = [{ device: "8:0", reads: 1, writes: 2, readBytes: 512, writtenBytes: 1024 }];
  const expected = {
    periods: 10,
    throttledPeriods: 4,
    throttledSeconds: 1.5,
    usageBytes: 100,
    cacheBytes: 30,
    swapBytes: 5,
    disks,
  };
  expect(parseCgroupStats(1, new Map(Object.entries(v1)))).toEqual(expected);
  expect(parseCgroupStats(2, new Map(Object.entries(v2)))).toEqual(expected);
  expect(parseCgroupStats(2, new Map())).toEqual({ disks: [] });
});

it("reads every interface but loopback", () => {
  const text =
    " face |bytes packets\n    lo: 9 9 0 0 0 0 0 0 9 9 0 0 0 0 0 0\n  eth0:100   2 3 4 0 0 0 0  500 6 7 8 0 0 0 0\n";
  expect(parseNetDev(text)).toEqual([
    {
      name: "eth0",
      receive: { bytes: 100, packets: 2, errors: 3, dropped: 4 },
      transmit: { bytes: 500, packets: 6, errors: 7, dropped: 8 },
    },
  ]);
});

it("finds the Deployment or CronJob of a pod", () => {
  const of = (kind: string, name: string) => {
    const ownerReferences = [{ apiVersion: "v1", kind, name, uid: "1", controller: true }];
    return workloadsOf({ metadata: { ownerReferences, labels: { "pod-template-hash": "7c9" } } });
  };
  expect(of("ReplicaSet", "my-web-7c9")).toEqual(["ReplicaSet/my-web-7c9", "Deployment/my-web"]);
  expect(of("ReplicaSet", "my-web")).toEqual(["ReplicaSet/my-web"]);
  expect(of("Job", "backup-29971234")).toEqual(["Job/backup-29971234", "CronJob/backup"]);
});

it("keeps a deleted pod's samples until they are too old", () => {
  const usage = { nanoCores: 5e8, workingSetBytes: 10 };
  const container = { ...usage, name: "app", pod: { uid: "1", namespace: "shop", name: "web" } } as ContainerUsage;
  const report = (atMs: number, containers: ContainerUsage[]) =>
    ({ node: { ...usage, atMs }, containers }) as unknown as UsageReport;
  const recent = new RecentUsage(100);
  recent.add(report(0, [container]), []);
  recent.add(report(100, []), []);
  expect(recent.read("shop").containers).toMatchObject([{ pod: "web", points: [[0, 0.5, 10]] }]);
  expect(recent.read("other").containers).toEqual([]);
  recent.add(report(101, []), []);
  expect(recent.read("shop")).toEqual({
    node: [
      [100, 0.5, 10],
      [101, 0.5, 10],
    ],
    containers: [],
  });
});
