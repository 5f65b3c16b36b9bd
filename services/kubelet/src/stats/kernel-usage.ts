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
  const [stat, memory, images, disk] = await Promise.all([
    files.read("/proc/stat"),
    files.read("/proc/meminfo"),
    runtime.imageSpace(),
    files.space(rootDir),
  ]);
  const atMs = clock.wallMs();
  const { cpuNanoseconds, startedMs } = kernelTimes(text(stat));
  const { totalBytes, availableBytes, anonymousBytes } = kernelMemory(text(memory));
  const imageDisk = images.path === "" ? disk : await files.space(images.path).catch(() => disk);
  return {
    name: nodeName,
    atMs,
    cpuNanoseconds,
    workingSetBytes: totalBytes - availableBytes,
    rssBytes: anonymousBytes,
    availableBytes,
    startedMs,
    disk,
    images: { ...imageDisk, usedBytes: images.usedBytes },
  };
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
