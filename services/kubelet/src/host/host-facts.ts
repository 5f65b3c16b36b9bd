// Reads the host's CPUs, PIDs, huge pages and swap from the kernel. What a kernel lacks counts as none.
import { text } from "@keelson/base";
import { type Cpu, type HostCapacity, type HugePagePool, type Machine, parseCpuList } from "@keelson/pods";
import type { FileTree } from "@keelson/ports";

const hugePagesDirectory = "/sys/kernel/mm/hugepages";

export async function readHostCapacity(world: {
  readonly files: FileTree;
  readonly machine: Pick<Machine, "cpus" | "memoryBytes">;
}): Promise<HostCapacity> {
  const { files, machine } = world;
  const limits = await Promise.all(
    ["pid_max", "threads-max"].map(async (name) => Number(await readHostFile(files, `/proc/sys/kernel/${name}`))),
  );
  const { cpus, memoryBytes } = machine;
  return { cpus, memoryBytes, pids: Math.min(...limits), hugePages: await readHugePages(files) };
}

export async function readHugePages(files: FileTree): Promise<readonly HugePagePool[]> {
  if ((await files.look(hugePagesDirectory)) === undefined) return [];
  const pools = (await files.list(hugePagesDirectory)).map(async (name) => ({
    pageBytes: Number(/\d+/.exec(name)?.[0] ?? 0) * 1024,
    pages: Number(await readHostFile(files, `${hugePagesDirectory}/${name}/nr_hugepages`)),
  }));
  return await Promise.all(pools);
}

/** The CPUs that are online. */
export async function readCpuTopology(files: FileTree): Promise<readonly Cpu[]> {
  const directory = "/sys/devices/system/cpu";
  const cpus = (parseCpuList(await readHostFile(files, `${directory}/online`)) ?? []).map(async (id) => ({
    id,
    core: (await readHostFile(files, `${directory}/cpu${id}/topology/thread_siblings_list`)) || String(id),
    socket: await readHostFile(files, `${directory}/cpu${id}/topology/physical_package_id`),
  }));
  return await Promise.all(cpus);
}

export async function readSwapBytes(files: FileTree): Promise<number> {
  return Number(/^SwapTotal:\s+(\d+) kB$/m.exec(await readHostFile(files, "/proc/meminfo"))?.[1] ?? 0) * 1024;
}

/** Takes the text of /proc/self/uid_map, which maps all IDs to themselves only in the host's own namespace. */
export function isUserNamespace(uidMap: string): boolean {
  return uidMap !== "" && !/^\s*0\s+0\s+4294967295\s*$/.test(uidMap);
}

/** Trimmed; empty if the file is missing. */
export async function readHostFile(files: FileTree, path: string): Promise<string> {
  return (await files.look(path, { follow: true })) === undefined
    ? ""
    : text(await files.read(path, { follow: true })).trim();
}
