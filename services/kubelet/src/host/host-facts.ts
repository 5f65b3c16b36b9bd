// Reads the host's PIDs, huge pages and swap from the kernel. What a kernel lacks counts as none.
import { text } from "@keelson/base";
import type { HostCapacity, HugePagePool, Machine } from "@keelson/pods";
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

export async function readSwapBytes(files: FileTree): Promise<number> {
  return Number(/^SwapTotal:\s+(\d+) kB$/m.exec(await readHostFile(files, "/proc/meminfo"))?.[1] ?? 0) * 1024;
}

/** Trimmed; empty if the file is missing. */
export async function readHostFile(files: FileTree, path: string): Promise<string> {
  return (await files.look(path, { follow: true })) === undefined
    ? ""
    : text(await files.read(path, { follow: true })).trim();
}
