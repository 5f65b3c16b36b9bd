// A real node's resource usage, from its kernel and file systems.
import { text } from "@keelson/base";
import type { Clock, FileTree } from "@keelson/ports";
import type { RuntimeClient } from "../cri/runtime-client.ts";
import type { NodeFigures } from "./usage-meter.ts";

export type KernelUsageOptions = {
  readonly runtime: Pick<RuntimeClient, "imageSpace">;
  readonly clock: Clock;
  readonly files: FileTree;
  readonly nodeName: string;
  /** Where pods are kept. */
  readonly rootDir: string;
};

export async function kernelUsage(options: KernelUsageOptions): Promise<NodeFigures> {
  const { clock, files, nodeName, rootDir, runtime } = options;
  const [stat, memory, images, disk, pids] = await Promise.all([
    files.read("/proc/stat"),
    files.read("/proc/meminfo"),
    runtime.imageSpace(),
    files.space(rootDir),
    kernelPids(files),
  ]);
  const atMs = clock.wallMs();
  const { cpuNanoseconds, startedMs } = kernelTimes(text(stat));
  const { totalBytes, availableBytes, anonymousBytes } = kernelMemory(text(memory));
  const usageOf = async ({ path, usedBytes }: typeof images) => ({
    ...(path === "" ? disk : await files.space(path).catch(() => disk)),
    usedBytes,
  });
  return {
    name: nodeName,
    atMs,
    cpuNanoseconds,
    workingSetBytes: totalBytes - availableBytes,
    rssBytes: anonymousBytes,
    availableBytes,
    startedMs,
    pids,
    disk,
    images: await usageOf(images),
    layers: images.layers && (await usageOf(images.layers)),
  };
}

/** Each thread takes a process ID, and two settings limit them. Undefined if the kernel hides one of the files. */
async function kernelPids(files: FileTree): Promise<NodeFigures["pids"]> {
  const read = (path: string): Promise<string> => files.read(path).then(text, () => "");
  const limits = await Promise.all(["pid_max", "threads-max"].map((name) => read(`/proc/sys/kernel/${name}`)));
  const max = Math.min(...limits.map(Number));
  // The fourth field is "runnable/all".
  const used = Number(/ \d+\/(\d+) /.exec(await read("/proc/loadavg"))?.[1]);
  return max > 0 && used > 0 ? { max, used } : undefined;
}

/** USER_HZ: Linux reports CPU time in hundredths of a second, whatever the kernel's tick rate. */
const ticksPerSecond = 100;

function kernelTimes(stat: string): { readonly cpuNanoseconds: number; readonly startedMs: number } {
  const [user = 0, nice = 0, system = 0, , , irq = 0, softirq = 0] = (/^cpu\s+(.*)$/m.exec(stat)?.[1] ?? "")
    .split(/\s+/)
    .map(Number);
  const busy = user + nice + system + irq + softirq;
  return {
    cpuNanoseconds: (busy * 1e9) / ticksPerSecond,
    startedMs: Number(/^btime (\d+)$/m.exec(stat)?.[1] ?? 0) * 1000,
  };
}

function kernelMemory(meminfo: string): Record<"totalBytes" | "availableBytes" | "anonymousBytes", number> {
  const bytes = (name: string): number =>
    Number(new RegExp(`^${name}:\\s+(\\d+) kB$`, "m").exec(meminfo)?.[1] ?? 0) * 1024;
  return { totalBytes: bytes("MemTotal"), availableBytes: bytes("MemAvailable"), anonymousBytes: bytes("AnonPages") };
}
