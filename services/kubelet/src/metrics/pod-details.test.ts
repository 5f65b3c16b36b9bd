// Tests pressure stall information, from the kernel's files to the summary and cAdvisor's metrics.
import { utf8 } from "@keelson/base";
import { cadvisorMetrics, emptyRuntimePod, type RuntimeContainer, statsSummary } from "@keelson/pods";
import { createMemoryMachine } from "@keelson/sim";
import { expect, test } from "vitest";
import { makeDirectories, parentOf } from "../volumes/directories.ts";
import { readPodDetails, readStalls } from "./pod-details.ts";

const psi = (total: number): string =>
  `some avg10=1.50 avg60=0.20 avg300=0.00 total=${total}\nfull avg10=0.00 avg60=0.00 avg300=0.00 total=500000\n`;

test("pressure stall information is reported for the node, pods and containers, if the kernel has it", async () => {
  const { files } = createMemoryMachine();
  const write = async (path: string, content: string): Promise<void> => {
    await makeDirectories(files, parentOf(path));
    await files.write(path, utf8(content), 0o644);
  };
  const containers = [{ id: "c1", name: "main", phase: "running", image: "web:1" } as RuntimeContainer];
  const world = {
    files,
    cgroups: { driver: "cgroupfs", root: "" } as const,
    runtimePod: () => ({ ...emptyRuntimePod("u", "d", "p"), containers }),
  };
  const pods = [{ metadata: { uid: "u" }, spec: { containers: [{ name: "main" }] } }];
  await write("/sys/fs/cgroup/cgroup.controllers", "cpu io memory\n");
  expect(await readStalls(world, pods)).toBeUndefined();
  await write("/proc/pressure/cpu", psi(1));
  await write("/sys/fs/cgroup/kubepods/besteffort/podu/memory.pressure", psi(2));
  await write("/sys/fs/cgroup/kubepods/besteffort/podu/c1/io.pressure", psi(3_000_000));
  const stalls = await readStalls(world, pods);
  const usage = { atMs: 0, cpuNanoseconds: 0, nanoCores: 0, workingSetBytes: 0, rssBytes: 0, startedMs: 0 };
  const disk = { capacityBytes: 1, availableBytes: 1, inodes: 0, inodesFree: 0, usedBytes: 0 };
  const report = {
    node: { ...usage, name: "n", availableBytes: 1, disk, images: disk },
    containers: [{ ...usage, id: "c1", name: "main", pod: { uid: "u", namespace: "d", name: "p" }, writtenBytes: 0 }],
  };
  expect(statsSummary(report, stalls)).toMatchObject({
    node: { cpu: { psi: { some: { total: 1, avg10: 1.5, avg60: 0.2, avg300: 0 }, full: { total: 500_000 } } } },
    pods: [{ memory: { psi: { some: { total: 2 } } }, containers: [{ io: { psi: { some: { total: 3_000_000 } } } }] }],
  });
  const text = cadvisorMetrics({
    report,
    stalls,
    pods: await readPodDetails(world, pods),
    machine: { cpus: 1, memoryBytes: 1 },
  });
  expect(text).toMatch(/^container_pressure_io_waiting_seconds_total\{container="main".*\} 3$/m);
  expect(text).toMatch(/^container_pressure_io_stalled_seconds_total\{container="main".*\} 0.5$/m);
});
