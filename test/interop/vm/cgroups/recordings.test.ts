// Compares what Keelson's kubelet writes and asks of the runtime with what upstream's made of the guest, for the same
// configurations and pods. The kernel, systemd and runc are models here; `npm run vm -- cgroups` has the real ones.
import { canonicalQuantity, parseQuantity, quantityValue, type Pod } from "@keelson/api";
import { text, utf8 } from "@keelson/base";
import {
  cgroupDirectory,
  cgroupFiles,
  cgroupParent,
  hugePageCapacity,
  initContainers,
  isSidecar,
  linuxResources,
  mainContainers,
  nodeStatus,
  type NodeDescription,
} from "@keelson/pods";
import type { DiskFile, FileTree } from "@keelson/ports";
import { createMemoryMachine, silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { defaultPod } from "../../../../libs/kubernetes/api/src/groups/core/pod/defaults.ts";
import { defaultResourceConfig } from "../../../../services/kubelet/src/cgroups/flags.ts";
import { NodeCgroups } from "../../../../services/kubelet/src/cgroups/node-cgroups.ts";
import { type KubeletConfig, parseKubeletConfig } from "../../../../services/kubelet/src/config.ts";
import { readHugePages } from "../../../../services/kubelet/src/host/host-facts.ts";
import { prepareHost } from "../../../../services/kubelet/src/host/prepare-host.ts";
import { makeDirectories, parentOf } from "../../../../services/kubelet/src/volumes/directories.ts";
import { differencesOf } from "./differences.ts";
import type { Observation } from "./observe.ts";
import { pods as manifests, runtimeClass } from "./pods.ts";
import { readRecording } from "./recordings.ts";
import { configurations, type Driver } from "./variants.ts";

const mount = "/sys/fs/cgroup";
const pageBytes = 4_096;

/** The guest before a kubelet starts. */
const guestFiles = {
  [`${mount}/cgroup.controllers`]: "cpuset cpu io memory hugetlb pids rdma misc",
  "/proc/meminfo": "SwapTotal: 524284 kB",
  "/proc/sys/kernel/pid_max": "4194304",
  "/proc/sys/kernel/threads-max": "31041",
  "/proc/sys/kernel/panic": "0",
  "/proc/sys/kernel/panic_on_oops": "0",
  "/proc/sys/vm/overcommit_memory": "0",
  "/proc/sys/vm/panic_on_oom": "0",
  "/sys/kernel/mm/hugepages/hugepages-2048kB/nr_hugepages": "16",
};

/** The control files that a kubelet sets, as a new cgroup has them. The others keep the kernel's defaults. */
const newCgroup = {
  "cpu.max": "max 100000",
  "cpu.weight": "100",
  "hugetlb.2MB.max": "max",
  "hugetlb.2MB.rsvd.max": "max",
  "memory.max": "max",
  "memory.oom.group": "0",
  "memory.swap.max": "max",
  "pids.max": "max",
};

/** As the API server stores them. A pod's UID is its name, as in the recordings. */
const pods = manifests.map(({ metadata, spec }): Pod => {
  const { priorityClassName, runtimeClassName } = spec as Partial<NonNullable<Pod["spec"]>>;
  const admitted = {
    ...(priorityClassName !== undefined && { priority: 2_000_001_000 }),
    ...(runtimeClassName !== undefined && { overhead: runtimeClass.overhead.podFixed }),
  };
  const json = JSON.stringify({ metadata: { ...metadata, uid: `<${metadata.name}>` }, spec: { ...spec, ...admitted } });
  const pod = JSON.parse(json) as Parameters<typeof defaultPod>[0];
  defaultPod(pod);
  return pod as Pod;
});

/** Neither the runtime's own choices (sandboxes, containers' PIDs and huge pages) nor files that no kubelet sets. */
function isUpToKubelet(key: string): boolean {
  const [subject = "", name = ""] = key.split(" ");
  if (!subject.startsWith("kubepods")) return true;
  if (subject.includes("<sandbox>")) return false;
  const isContainer = /<.*<.*/.test(subject);
  if (isContainer && /^(pids|hugetlb)\./.test(name)) return false;
  return name in newCgroup || name === "oom_score_adj";
}

test.each(["cgroupfs", "systemd"] as const)(
  "with the %s driver, the host is as upstream's kubelet left it",
  async (driver) => {
    const upstream = readRecording(driver);
    const only = (all: Observation): Observation =>
      Object.fromEntries(Object.entries(all).filter(([key]) => isUpToKubelet(key)));
    expect(Object.keys(only(upstream)).length).toBeGreaterThan(200);
    expect(differencesOf(only(upstream), only(await observeKeelson(driver, upstream)))).toEqual([]);
  },
);

async function observeKeelson(driver: Driver, upstream: Observation): Promise<Observation> {
  const flags = ["--kubeconfig=/k", "--config=/c", "--set-kernel-tunables"];
  const parsed = parseKubeletConfig(flags, {}, () => JSON.stringify(configurations[driver]));
  if (!parsed.ok) throw new Error(parsed.problems.join("; "));
  const { resources = defaultResourceConfig } = parsed.config;
  const memory = parseQuantity(upstream["node capacity.memory"] ?? "");
  const machine = { cpus: 1, memoryBytes: memory === undefined ? 0 : quantityValue(memory) };
  const { files } = createMemoryMachine();
  for (const [path, value] of Object.entries(guestFiles)) await write(files, path, value);
  const observation: Record<string, string> = { "kubelet oom_score_adj": String(resources.oomScoreAdj) };
  const world = { files, machine, logger: silentTelemetry.logger };
  await prepareHost({ ...world, disk: sysctlsInto(observation) }, resources);

  const hierarchy = { driver, root: "" };
  const directories = new Set<string>();
  for (const pod of pods)
    for (let path = cgroupDirectory(cgroupParent(pod, hierarchy), driver); path !== ""; path = parentOf(path))
      directories.add(path);
  for (const directory of directories)
    for (const [name, value] of Object.entries(newCgroup)) await write(files, `${mount}${directory}/${name}`, value);
  const cgroups = new NodeCgroups({
    ...world,
    resources,
    cgroups: hierarchy,
    pods: () => pods,
    programs: systemd(files),
  });
  const observe = (directory: string, name: string, value: string): void => {
    const isInPages = /^memory\.(swap\.)?max$/.test(name) && value !== "max";
    const key = `${directory.slice(1).replaceAll("_", "-")} ${name}`;
    observation[key] = isInPages ? String(Number(value) - (Number(value) % pageBytes)) : value;
  };
  for (const pod of pods) {
    await cgroups.set(pod);
    for (const container of [...initContainers(pod).filter(isSidecar), ...mainContainers(pod)]) {
      const own = driver === "systemd" ? `cri-containerd-<${container.name}>.scope` : `<${container.name}>`;
      const asked = linuxResources(container, machine.memoryBytes, pod, await cgroups.containerOptions());
      for (const [name, value] of Object.entries(runc(asked)))
        observe(`${cgroupDirectory(cgroupParent(pod, hierarchy), driver)}/${own}`, name, value);
    }
  }
  for (const directory of directories)
    for (const name of Object.keys(newCgroup))
      observe(directory, name, text(await files.read(`${mount}${directory}/${name}`)));
  const capacity = {
    "ephemeral-storage": upstream["node capacity.ephemeral-storage"] ?? "",
    ...hugePageCapacity(await readHugePages(files)),
  };
  return { ...observation, ...nodeResources(parsed.config, { machine, capacity }) };
}

function nodeResources({ podsMax, thresholds, resources }: KubeletConfig, host: object): Observation {
  const description = {
    ...host,
    podsMax,
    thresholds,
    reserved: resources?.reserved,
    health: {},
    pressure: {},
    addresses: [],
  };
  const status = nodeStatus(description as unknown as NodeDescription, undefined, 0);
  const entries = (["capacity", "allocatable"] as const).flatMap((field) =>
    Object.entries(status[field] ?? {}).map(
      ([name, amount]) => [`node ${field}.${name}`, canonicalQuantity(amount) ?? amount] as const,
    ),
  );
  return Object.fromEntries(entries);
}

/** A container's control files, given its CRI resources. */
function runc(asked: ReturnType<typeof linuxResources>): Observation {
  const { cpuShares = 0, cpuQuota = "max", cpuPeriod = 100_000, memoryLimitInBytes = 0 } = asked;
  return {
    ...newCgroup,
    "cpu.weight": cgroupFiles(2, { cpuShares })[0]?.text ?? "",
    "cpu.max": `${cpuQuota} ${cpuPeriod}`,
    "memory.max": String(memoryLimitInBytes || "max"),
    ...(asked.unified as Observation),
    oom_score_adj: String(asked.oomScoreAdj),
  };
}

/** Applies `systemctl set-property` to the control files. */
function systemd(files: FileTree) {
  const fileOf: Readonly<Record<string, string>> = {
    CPUWeight: "cpu.weight",
    CPUQuota: "cpu.max",
    MemoryMax: "memory.max",
    TasksMax: "pids.max",
  };
  const run = async (_program: string, [verb, , slice = "", ...properties]: readonly string[]) => {
    for (const property of verb === "set-property" ? properties : []) {
      const [name = "", value = ""] = property.split("=");
      const quota = `${Number.parseInt(value) * 1_000 || "max"} 100000`;
      const path = `${mount}${cgroupDirectory(slice, "systemd")}/${fileOf[name]}`;
      await write(files, path, name === "CPUQuota" ? quota : value.replace("infinity", "max"));
    }
    return { code: 0, stdout: "", stderr: "" };
  };
  return { run };
}

function sysctlsInto(observation: Record<string, string>) {
  const open = (path: string): Promise<DiskFile> => {
    const key = `sysctl ${path.replace("/proc/sys/", "").replaceAll("/", ".")}`;
    const set = (bytes: Uint8Array): Promise<void> => Promise.resolve(void (observation[key] = text(bytes)));
    return Promise.resolve({ write: set, close: () => Promise.resolve() } as unknown as DiskFile);
  };
  return { open };
}

async function write(files: FileTree, path: string, value: string): Promise<void> {
  await makeDirectories(files, parentOf(path));
  await files.write(path, utf8(value), 0o644);
}
