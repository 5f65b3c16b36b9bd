// Tests what the kubelet checks and sets on its host, and what reservations leave allocatable.
import { AppError, text, utf8 } from "@keelson/base";
import { nodeStatus, shortages, type NodeDescription, type NodeUsage } from "@keelson/pods";
import type { DiskFile } from "@keelson/ports";
import { createMemoryMachine, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { resourcesFromFlags } from "../../test/flags.ts";
import { parseKubeletConfig } from "../config.ts";
import { makeDirectories, parentOf } from "../volumes/directories.ts";
import { isUserNamespace } from "./host-facts.ts";
import { prepareHost } from "./prepare-host.ts";

const machine = { cpus: 2, memoryBytes: 2 ** 31 };

/** The sysctls that are written, or the message of the refusal. */
async function prepared(...flags: readonly string[]): Promise<readonly string[]> {
  const { files } = createMemoryMachine();
  const kernel = { "sys/kernel/panic": "0\n", "sys/vm/panic_on_oom": "0\n", meminfo: "SwapTotal: 4 kB\n" };
  for (const [path, value] of Object.entries(kernel)) {
    await makeDirectories(files, parentOf(`/proc/${path}`));
    await files.write(`/proc/${path}`, utf8(value), 0o644);
  }
  const outcome: string[] = [];
  const open = (path: string) => {
    const write = (bytes: Uint8Array) => Promise.resolve(void outcome.push(`${path}=${text(bytes)}`));
    return Promise.resolve({ write, close: () => Promise.resolve() } as unknown as DiskFile);
  };
  const world = { files, disk: { open }, logger: silentTelemetry.logger, machine };
  await prepareHost(world, resourcesFromFlags(flags)).catch((error: Error) => outcome.push(error.message));
  return outcome;
}

test("sysctls are set only on request", async () => {
  expect(await prepared()).toEqual([]);
  expect(await prepared("--set-kernel-tunables")).toEqual(["/proc/sys/kernel/panic=10"]);
});

test.each([
  ["--protect-kernel-defaults", "needs the sysctl kernel.panic=10, but it is 0"],
  ["--fail-swap-on", "the host has swap"],
  ["--fail-cgroupv1", "the host has cgroup v1"],
  ["--swap-behavior=LimitedSwap", "needs cgroup v2"],
  ["--kube-reserved=memory=2Gi", "2048Mi of memory are reserved, but the host has 2048Mi"],
  ["--system-reserved=cpu=3", "3000m of cpu are reserved"],
])("%s is refused, and nothing is set", async (flag, message) => {
  expect(await prepared("--set-kernel-tunables", flag)).toEqual([expect.stringContaining(message)]);
});

test.each([
  ["--memory-throttling-factor=1.5", "above 0 and at most 1"],
  ["--memory-throttling-factor=most", "above 0 and at most 1"],
  ["--user-namespace-ids-per-pod=100000", "a multiple of 65536"],
  ["--reserved-cpus=3-1", "must be a list"],
  ["--cpu-manager-policy=static", "needs --reserved-cpus"],
  ["--cpu-manager-policy-options=align-by-socket=true", 'not "align-by-socket=true"'],
  ["--cpu-manager-policy-options=Full-PCPUs-Only=true", 'not "Full-PCPUs-Only=true"'],
  ["--cpu-manager-policy-options=unknown=false", 'not "unknown=false"'],
  ["--cpu-manager-policy-options=full-pcpus-only=yes", 'not "full-pcpus-only=yes"'],
  ["--kube-reserved=gpu=1", 'cannot reserve "gpu"'],
  ["--kube-reserved=memory=-1", "is not a resource and an amount"],
  ["--system-reserved=1Gi", "is not a resource and an amount"],
  ["--enforce-node-allocatable=pods,kube-reserved", "needs --kube-reserved-cgroup"],
  ["--enforce-node-allocatable=pods,none", "cannot list none"],
  ["--enforce-node-allocatable=all", 'not "all"'],
])("%s is invalid", (flag, message) => {
  expect(() => resourcesFromFlags([flag])).toThrow(message);
});

test.each([
  ["full-pcpus-only=True", true],
  ["full-pcpus-only=1,align-by-socket=false", true],
  ["full-pcpus-only=true,full-pcpus-only=false", false],
])("with the CPU manager's options %s, only whole cores are given: %s", (options, wholeCoresOnly) => {
  const flags = ["--cpu-manager-policy=static", "--reserved-cpus=0", `--cpu-manager-policy-options=${options}`];
  expect(resourcesFromFlags(flags).staticCpus).toMatchObject({ wholeCoresOnly });
});

test("the fields of the configuration file are the flags", () => {
  const file = `apiVersion: kubelet.config.k8s.io/v1beta1
kind: KubeletConfiguration
kubeReserved: {cpu: 100m, pid: "10"}
systemReserved: {cpu: "1"}
systemReservedCgroup: /system.slice
enforceNodeAllocatable: [system-reserved]
podPidsLimit: 99
singleProcessOOMKill: true
memorySwap: {swapBehavior: LimitedSwap}
failSwapOn: true
oomScoreAdj: 0
protectKernelDefaults: true
shutdownGracePeriodByPodPriority: [{priority: 10, shutdownGracePeriodSeconds: 5}, {shutdownGracePeriodSeconds: 60}]
`;
  expect(parseKubeletConfig(["--kubeconfig=/k", "--config=/c"], {}, () => file)).toMatchObject({
    warnings: [],
    config: {
      resources: {
        reserved: { cpu: 1_100, pid: 10 },
        enforcesPods: false,
        reservedCgroups: [{ path: "/system.slice", reservation: { cpu: 1_000 } }],
        podPidsMax: 99,
        singleProcessOomKill: true,
        limitedSwap: true,
        failSwapOn: true,
        oomScoreAdj: 0,
        kernelTunables: "require",
      },
      shutdownPeriods: [
        { priority: 10, seconds: 5 },
        { priority: 0, seconds: 60 },
      ],
    },
  });
});

test("allocatable is without the reservations, the threshold and the huge pages", () => {
  const description = {
    machine,
    health: {},
    pressure: {},
    addresses: [],
    capacity: { "hugepages-2Mi": "24Mi" },
    thresholds: { "memory.available": { bytes: 100 * 2 ** 20 } },
    reserved: resourcesFromFlags(["--kube-reserved=cpu=250m,memory=900Mi,ephemeral-storage=1Gi"]).reserved,
  } as unknown as NodeDescription;
  const expected = { cpu: "1750m", memory: `${2 ** 20}Ki`, "ephemeral-storage": `${99 * 2 ** 20}Ki` };
  expect(nodeStatus(description, undefined, 0).allocatable).toMatchObject(expected);
});

test("pods are evicted when their own share of the memory runs out", () => {
  const node = { availableBytes: 900, workingSetBytes: 1_100, disk: {}, images: {} } as NodeUsage;
  const short = (workingSetBytes: number) =>
    shortages({ ...node, podsMemory: { limitBytes: 1_000, workingSetBytes } }, { "memory.available": { bytes: 100 } });
  expect([short(850), short(950)]).toEqual([[], [{ signal: "memory.available", available: 50, threshold: 100 }]]);
});

test("a kubelet in a user namespace knows that, and starts although it may not set sysctls", async () => {
  expect(["         0          0 4294967295\n", "", "0 1000 1\n1 100000 65536\n"].map(isUserNamespace)).toEqual([
    false,
    false,
    true,
  ]);
  const { files } = createMemoryMachine();
  await makeDirectories(files, "/proc/sys/kernel");
  await files.write("/proc/sys/kernel/panic", utf8("0\n"), 0o644);
  const disk = { open: () => Promise.reject(new AppError("disk.open", "permission denied")) };
  const world = { files, disk, logger: silentTelemetry.logger, machine };
  await expect(prepareHost(world, resourcesFromFlags(["--set-kernel-tunables"]))).resolves.toBeUndefined();
});
