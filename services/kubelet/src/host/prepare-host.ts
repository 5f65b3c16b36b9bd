// What the kubelet checks and sets on its host before it starts: reservations, swap, cgroups, kernel tunables and its OOM score.
import { AppError, utf8 } from "@keelson/base";
import { formatCpuList, type Machine, reservationProblem } from "@keelson/pods";
import type { Disk, FileTree, Logger } from "@keelson/ports";
import { Cgroupfs } from "../cgroups/cgroupfs.ts";
import type { ResourceConfig } from "../cgroups/flags.ts";
import { readCpuTopology, readHostCapacity, readHostFile, readSwapBytes } from "./host-facts.ts";

export type HostWorld = {
  readonly files: FileTree;
  readonly disk: Pick<Disk, "open">;
  readonly logger: Logger;
  readonly machine: Pick<Machine, "cpus" | "memoryBytes">;
};

/** Upstream's values. */
const kernelTunables = {
  "vm.overcommit_memory": "1",
  "vm.panic_on_oom": "0",
  "kernel.panic": "10",
  "kernel.panic_on_oops": "1",
  "kernel.keys.root_maxkeys": "1000000",
  "kernel.keys.root_maxbytes": "25000000",
} as const;

/** Throws `kubelet.host`, before anything is changed, if the host does not meet the configuration. */
export async function prepareHost(world: HostWorld, config: ResourceConfig): Promise<void> {
  const { files } = world;
  const problems: string[] = [];
  const tooMuch = reservationProblem(await readHostCapacity(world), config.reserved);
  if (tooMuch !== undefined) problems.push(`--kube-reserved and --system-reserved leave nothing for pods: ${tooMuch}`);
  if (config.failSwapOn && (await readSwapBytes(files)) > 0)
    problems.push("the host has swap: run swapoff -a, or set --fail-swap-on=false");
  const hasCgroupV1 = (await new Cgroupfs(files).version()) === 1;
  if (config.limitedSwap && hasCgroupV1) problems.push("--swap-behavior=LimitedSwap needs cgroup v2");
  if (config.failCgroupV1 === true && hasCgroupV1)
    problems.push("the host has cgroup v1: boot it with cgroup v2, or set --fail-cgroupv1=false");
  if (config.memoryQos !== undefined && hasCgroupV1)
    world.logger.log(
      "warn",
      "--memory-reservation-policy and --memory-throttling-factor have no effect with cgroup v1",
    );
  const reservedCpus = config.staticCpus?.reserved;
  if (reservedCpus !== undefined) {
    const online = (await readCpuTopology(files)).map(({ id }) => id);
    const hasThem =
      typeof reservedCpus === "number"
        ? reservedCpus <= online.length
        : reservedCpus.every((id) => online.includes(id));
    if (!hasThem) problems.push(`the reserved CPUs are not among those that are online: ${formatCpuList(online)}`);
  }
  const different = config.kernelTunables === "ignore" ? [] : await differentTunables(files);
  if (config.kernelTunables === "require")
    for (const { name, wanted, found } of different)
      problems.push(`--protect-kernel-defaults needs the sysctl ${name}=${wanted}, but it is ${found}`);
  if (problems.length > 0) throw new AppError("kubelet.host", problems.join("; "));
  for (const { name, wanted } of different) await writeKernelFile(world, sysctlPath(name), wanted);
}

/** Makes the kubelet the last process that the OOM killer picks. */
export async function setOwnOomScore(world: HostWorld, score: number): Promise<void> {
  await writeKernelFile(world, "/proc/self/oom_score_adj", String(score));
}

async function differentTunables(files: FileTree): Promise<readonly Record<"name" | "wanted" | "found", string>[]> {
  const all = Object.entries(kernelTunables).map(async ([name, wanted]) => ({
    name,
    wanted,
    found: await readHostFile(files, sysctlPath(name)),
  }));
  return (await Promise.all(all)).filter(({ wanted, found }) => found !== "" && found !== wanted);
}

function sysctlPath(name: string): string {
  return `/proc/sys/${name.replaceAll(".", "/")}`;
}

/** A failure is only logged, because a kubelet in a container may not write these files. */
async function writeKernelFile({ disk, logger }: HostWorld, path: string, value: string): Promise<void> {
  try {
    const file = await disk.open(path);
    await file.write(utf8(value), 0).finally(() => file.close());
  } catch (error) {
    if (!(error instanceof AppError)) throw error;
    logger.log("warn", "cannot change a kernel setting", { path, value, reason: error.message });
  }
}
