// Tests the cgroups of a node with cgroup v1 and v2 and with both drivers, from the kubelet's flags to the control files.
import type { Pod } from "@keelson/api";
import { text, utf8 } from "@keelson/base";
import { linuxResources, type CgroupDriver } from "@keelson/pods";
import { createMemoryMachine, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { resourcesFromFlags } from "../../test/flags.ts";
import { makeDirectories, parentOf } from "../volumes/directories.ts";
import { NodeCgroups } from "./node-cgroups.ts";

const gibibyte = 2 ** 30;
const container = {
  name: "c",
  resources: {
    requests: { cpu: "1", memory: "512Mi" },
    limits: { cpu: "1505m", memory: "1Gi", "hugepages-2Mi": "4Mi" },
  },
};
const pod: Pod = { metadata: { uid: "u-1" }, spec: { containers: [container] } };
const mount = "/sys/fs/cgroup";
const reserved = ["--kube-reserved=cpu=500m,memory=1Gi,pid=1000", "--system-reserved=memory=512Mi,pid=24"];
const unified = { [`${mount}/cgroup.controllers`]: "cpuset cpu io memory hugetlb pids\n" };

/** A host with 4 CPUs, 8 GiB of memory, 2 GiB of swap and 16 MiB of huge pages. */
async function setUp(
  driver: CgroupDriver,
  flags: readonly string[],
  contents: Readonly<Record<string, string>>,
  others: readonly Pod[] = [],
) {
  const { files } = createMemoryMachine();
  const write = async (path: string, value: string): Promise<void> => {
    await makeDirectories(files, parentOf(path));
    await files.write(path, utf8(value), 0o644);
  };
  for (const [path, value] of Object.entries({
    "/proc/sys/kernel/pid_max": "4194304\n",
    "/proc/sys/kernel/threads-max": "31024\n",
    "/proc/meminfo": "SwapTotal:       2097152 kB\n",
    "/sys/kernel/mm/hugepages/hugepages-2048kB/nr_hugepages": "8\n",
    ...contents,
  }))
    await write(path, value);
  const commands: string[] = [];
  const run = (_: string, args: readonly string[]) => {
    commands.push(args.join(" "));
    return Promise.resolve({ code: 0, stdout: "", stderr: "" });
  };
  const cgroups = new NodeCgroups({
    files,
    programs: { run },
    logger: silentTelemetry.logger,
    machine: { cpus: 4, memoryBytes: 8 * gibibyte },
    cgroups: { driver, root: "" },
    resources: resourcesFromFlags(flags),
    pods: () => [pod, { ...pod, status: { phase: "Failed" } }, ...others],
  });
  const read = async (directory: string): Promise<Record<string, string>> => {
    const names = (await files.list(`${mount}${directory}`)).filter((name) =>
      /^(cpu|memory|pids|hugetlb)\./.test(name),
    );
    const entries = names.map(async (name) => [name, text(await files.read(`${mount}${directory}/${name}`))] as const);
    return Object.fromEntries(await Promise.all(entries));
  };
  return { files, write, cgroups, commands, read };
}

test.each([
  ["cgroupfs", "/kubepods", "/kubepods/burstable", "/kubepods/burstable/podu-1"],
  [
    "systemd",
    "/kubepods.slice",
    "/kubepods.slice/kubepods-burstable.slice",
    "/kubepods.slice/kubepods-burstable.slice/kubepods-burstable-podu_1.slice",
  ],
] as const)("cgroup v2 with %s", async (driver, all, burstable, own) => {
  const procs = { [`${mount}${own}/cgroup.procs`]: "" };
  const { cgroups, files, read } = await setUp(driver, [...reserved, "--pod-max-pids=100"], { ...unified, ...procs });
  await cgroups.set(pod);
  expect(await read(all)).toEqual({
    "cpu.weight": "137",
    ...(driver === "cgroupfs" && { "cpu.max": "max 100000" }),
    "memory.max": String(6.5 * gibibyte),
    "pids.max": "30000",
    "hugetlb.2MB.max": "4611686018427387904",
  });
  expect(await read(burstable)).toMatchObject({ "cpu.weight": "39", "hugetlb.2MB.max": "4611686018427387904" });
  expect(await read(own)).toEqual({
    "cpu.weight": "39",
    ...(driver === "cgroupfs" && { "cpu.max": "150500 100000" }),
    "memory.max": String(gibibyte),
    "pids.max": "100",
    "hugetlb.2MB.max": String(2 ** 22),
  });
  await cgroups.removeUnknown((uid) => uid === "u-1");
  expect(await files.look(`${mount}${own}`)).toBeDefined();
  await cgroups.removeUnknown(() => false);
  expect(await files.look(`${mount}${own}`)).toBeUndefined();
});

test("systemd gets the limits as properties, once, and keeps the slices at shutdown", async () => {
  const { cgroups, commands, files } = await setUp("systemd", reserved, unified);
  await cgroups.set(pod);
  await cgroups.set(pod);
  expect(commands.filter((command) => command.includes("--runtime kubepods.slice"))).toEqual([
    "set-property --runtime kubepods.slice CPUWeight=137 CPUQuota= MemoryMax=6979321856 TasksMax=30000",
  ]);
  expect(await files.list("/run/systemd/system")).toEqual(["kubepods-.slice.d", "kubepods.slice.d"]);
});

test("cgroup v1 has a hierarchy for each controller, and limits the sum of memory and swap", async () => {
  const own = "/kubepods/burstable/podu-1";
  const trees = ["cpu", "memory", "pids"].map((name) => [`${mount}/${name}${own}/tasks`, ""] as const);
  const swap = { [`${mount}/memory/kubepods/memory.memsw.limit_in_bytes`]: "1" };
  const { cgroups, files, read } = await setUp("cgroupfs", reserved, { ...Object.fromEntries(trees), ...swap });
  await cgroups.set(pod);
  expect(await read("/cpu/kubepods")).toMatchObject({ "cpu.shares": "3584" });
  expect(await read("/cpu/kubepods/besteffort")).toMatchObject({ "cpu.shares": "2" });
  expect(await read(`/memory${own}`)).toEqual({ "memory.limit_in_bytes": String(gibibyte) });
  const resources = linuxResources(container, 8 * gibibyte, pod, await cgroups.containerOptions());
  expect(resources).toMatchObject({ memorySwapLimitInBytes: gibibyte, hugepageLimits: [] });
  expect(resources.unified).toBeUndefined();
  await cgroups.liftLimits(pod);
  expect(await read(`/cpu${own}`)).toMatchObject({ "cpu.cfs_quota_us": "-1", "cpu.shares": "1024" });
  await cgroups.remove("u-1");
  for (const [path] of trees) expect(await files.look(parentOf(path))).toBeUndefined();
});

test.each([
  [[], pod, { "memory.oom.group": "1", "memory.swap.max": "0" }],
  [["--swap-behavior=LimitedSwap", "--single-process-oom-kill"], pod, { "memory.swap.max": String(2 ** 27) }],
  [
    ["--swap-behavior=LimitedSwap"],
    { ...pod, spec: { containers: [container], priority: 2_000_000_000 } },
    { "memory.oom.group": "1", "memory.swap.max": "0" },
  ],
])("a container's swap and OOM group with %j", async (flags, owner, expected) => {
  const { cgroups } = await setUp("cgroupfs", flags, { ...unified, [`${mount}/kubepods/memory.swap.max`]: "max" });
  const resources = linuxResources(container, 8 * gibibyte, owner, await cgroups.containerOptions());
  expect(resources.unified).toEqual(expected);
  expect(resources.hugepageLimits).toEqual([{ pageSize: "2MB", limit: 2n ** 22n }]);
});

test("the memory limit of all pods waits until eviction has brought their usage below it", async () => {
  const usage = `${mount}/kubepods/memory.current`;
  const { cgroups, read, write } = await setUp("cgroupfs", reserved, { ...unified, [usage]: String(7 * gibibyte) });
  await cgroups.set(pod);
  expect((await read("/kubepods"))["memory.max"]).toBeUndefined();
  expect(await cgroups.podsMemory()).toEqual({ limitBytes: 6_979_321_856, workingSetBytes: 7 * gibibyte });
  await write(`${mount}/kubepods/memory.stat`, `anon 1\ninactive_file ${gibibyte}\n`);
  await cgroups.set(pod);
  expect((await read("/kubepods"))["memory.max"]).toBe("6979321856");
});

test("reservations are enforced on their own cgroups only if they are listed", async () => {
  const flags = [
    ...reserved,
    "--enforce-node-allocatable=kube-reserved-compressible,system-reserved",
    "--kube-reserved-cgroup=/kube",
    "--system-reserved-cgroup=/system",
  ];
  const existing = { [`${mount}/kube/cgroup.procs`]: "", [`${mount}/system/cgroup.procs`]: "" };
  const { cgroups, read } = await setUp("cgroupfs", flags, { ...unified, ...existing });
  await cgroups.set(pod);
  expect(await read("/kube")).toEqual({ "cpu.weight": "20" });
  expect(await read("/system")).toEqual({ "memory.max": String(2 ** 29), "pids.max": "24" });
  expect(await read("/kubepods")).toMatchObject({ "cpu.weight": "157", "pids.max": "31024" });
});

test("memory QoS protects requests by class, and throttles below the limit", async () => {
  const limits = { cpu: "1", memory: "1Gi" };
  const whole = { name: "c", resources: { requests: limits, limits } };
  const guaranteed: Pod = { metadata: { uid: "g" }, spec: { containers: [whole] } };
  const bare = { name: "c" };
  const podLevel: Pod = {
    metadata: { uid: "p" },
    spec: { containers: [bare], resources: { limits: { memory: "1Gi" } } },
  };
  const flags = ["--memory-reservation-policy=TieredReservation", "--memory-throttling-factor=0.5"];
  const directories = ["/kubepods/burstable/podu-1", "/kubepods/podg", "/kubepods/burstable/podp"];
  const procs = Object.fromEntries(directories.map((path) => [`${mount}${path}/cgroup.procs`, ""]));
  const { cgroups, read } = await setUp("cgroupfs", flags, { ...unified, ...procs }, [guaranteed]);
  for (const one of [pod, guaranteed, podLevel]) await cgroups.set(one);
  const [half, one] = [String(gibibyte / 2), String(gibibyte)];
  expect(await Promise.all(["/kubepods", "/kubepods/burstable", ...directories].map(read))).toMatchObject([
    { "memory.min": String(1.5 * gibibyte), "memory.low": half },
    { "memory.low": half },
    { "memory.low": half, "memory.high": "max" },
    { "memory.min": one, "memory.high": "max" },
    { "memory.high": half },
  ]);
  const options = await cgroups.containerOptions();
  const bestEffort: Pod = { metadata: {}, spec: { containers: [bare] } };
  const cases = [
    [container, pod],
    [whole, guaranteed],
    [bare, bestEffort],
    [bare, podLevel],
  ] as const;
  expect(cases.map(([own, of]) => linuxResources(own, 8 * gibibyte, of, options).unified)).toMatchObject([
    { "memory.low": half, "memory.high": String(0.75 * gibibyte) },
    { "memory.min": one, "memory.high": "max" },
    { "memory.high": String(4 * gibibyte) },
    { "memory.high": "max" },
  ]);
});

test("without the reservation policy, an earlier kubelet's protection is removed", async () => {
  const { cgroups, commands, read } = await setUp("systemd", [], {
    ...unified,
    [`${mount}/kubepods.slice/memory.min`]: "1048576\n",
  });
  await cgroups.set(pod);
  expect(await read("/kubepods.slice")).toMatchObject({ "memory.min": "0" });
  expect(commands).toContain("set-property --runtime kubepods.slice MemoryMin=0 MemoryLow=0");
});
