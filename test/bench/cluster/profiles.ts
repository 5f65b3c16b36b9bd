// CPU profiles of the measured load alone. Node's `--cpu-prof` would include the registration of thousands of nodes.
import { mkdirSync, readlinkSync } from "node:fs";
import { resolve } from "node:path";

/** Every Node.js process that is started from now on loads the profiler, which waits for a signal. */
export function withProfiler(directory: string): void {
  mkdirSync(directory, { recursive: true });
  process.env["KEELSON_BENCH_PROFILES"] = resolve(directory);
  const preload = `--import=${new URL("profiler.ts", import.meta.url).href}`;
  process.env["NODE_OPTIONS"] = `${process.env["NODE_OPTIONS"] ?? ""} ${preload}`;
}

/** Starts the profilers, and returns the function that has them write their files. A killed process leaves none. */
export function startProfiles(pids: () => ReadonlyMap<string, number>): () => void {
  const isProfiling = process.env["KEELSON_BENCH_PROFILES"] !== undefined;
  const profiled = [...pids().values()].filter(
    (pid) => isProfiling && readlinkSync(`/proc/${pid}/exe`) === process.execPath,
  );
  for (const pid of profiled) process.kill(pid, "SIGUSR2");
  return () => {
    for (const pid of pids().values()) if (profiled.includes(pid)) process.kill(pid, "SIGUSR2");
  };
}
