// Metrics of the process itself: CPU, memory, file descriptors, garbage collection and event loop delay. The names are those of
// Prometheus' client libraries, so that existing dashboards for Node.js work.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { constants, monitorEventLoopDelay, PerformanceObserver } from "node:perf_hooks";
import { kubernetesGitVersion, productVersion } from "@keelson/base";
import type { Metrics } from "@keelson/ports";
import { openFilesLimit } from "../node/connection-budget.ts";
import { mappedFileBytes } from "../node/map-file.ts";
import { eventLoopSampleMs } from "./limits.ts";

const pageBytes = 4096;
const gcSecondsBuckets = [0.001, 0.01, 0.1, 1, 2, 5];
const gcKinds: Readonly<Record<number, string>> = {
  [constants.NODE_PERFORMANCE_GC_MINOR]: "minor",
  [constants.NODE_PERFORMANCE_GC_MAJOR]: "major",
  [constants.NODE_PERFORMANCE_GC_INCREMENTAL]: "incremental",
  [constants.NODE_PERFORMANCE_GC_WEAKCB]: "weakcb",
};

/** Returns the function that stops the sampling. */
export function registerProcessMetrics(metrics: Metrics): () => void {
  registerVersion(metrics);
  registerUsage(metrics);
  registerKernelMetrics(metrics);
  const stops = [observeGarbageCollection(metrics), observeEventLoop(metrics)];
  return () => {
    for (const stop of stops) stop();
  };
}

function registerVersion(metrics: Metrics): void {
  const [major = "", minor = ""] = kubernetesGitVersion.slice(1).split(".");
  const labels = { git_version: kubernetesGitVersion, major, minor, keelson_version: productVersion };
  metrics.gauge("kubernetes_build_info", "Always 1; the labels are the versions.").set(1, labels);
}

function registerUsage(metrics: Metrics): void {
  const startedSeconds = Date.now() / 1000 - process.uptime();
  const resident = metrics.gauge("process_resident_memory_bytes", "Resident memory size in bytes.");
  const heap = metrics.gauge("nodejs_heap_size_used_bytes", "Bytes of the JavaScript heap in use.");
  const heapTotal = metrics.gauge("nodejs_heap_size_total_bytes", "Bytes that the JavaScript heap has allocated.");
  const external = metrics.gauge("nodejs_external_memory_bytes", "Bytes of buffers outside the JavaScript heap.");
  const cpu = metrics.counter("process_cpu_seconds_total", "User and system CPU time spent in seconds.");
  metrics.gauge("process_start_time_seconds", "Start time of the process since the Unix epoch.").set(startedSeconds);
  let counted = 0;
  metrics.onCollect(() => {
    const usage = process.cpuUsage();
    const memory = process.memoryUsage();
    resident.set(memory.rss);
    heap.set(memory.heapUsed);
    heapTotal.set(memory.heapTotal);
    external.set(Math.max(0, memory.external - mappedFileBytes()));
    const used = usage.user + usage.system;
    cpu.add((used - counted) / 1e6);
    counted = used;
  });
}

/** File descriptors and virtual memory, on systems that have /proc. */
function registerKernelMetrics(metrics: Metrics): void {
  if (!existsSync("/proc/self/fd")) return;
  const limit = openFilesLimit();
  for (const name of ["process_max_fds", "os_fd_limit"])
    metrics.gauge(name, "Maximum number of open file descriptors.").set(limit);
  const used = ["process_open_fds", "os_fd_used"].map((name) =>
    metrics.gauge(name, "Number of open file descriptors."),
  );
  const virtual = metrics.gauge("process_virtual_memory_bytes", "Virtual memory size in bytes.");
  metrics.onCollect(() => {
    try {
      const open = readdirSync("/proc/self/fd").length;
      for (const gauge of used) gauge.set(open);
      virtual.set(Number(readFileSync("/proc/self/statm", "utf8").split(" ")[0]) * pageBytes);
    } catch {
      for (const gauge of used) gauge.set(limit); // no descriptor is left to count them with
    }
  });
}

function observeGarbageCollection(metrics: Metrics): () => void {
  const pauses = metrics.histogram(
    "nodejs_gc_duration_seconds",
    "Garbage collection pauses by kind.",
    gcSecondsBuckets,
  );
  const observer = new PerformanceObserver((list) => {
    for (const entry of list.getEntries()) {
      const { kind } = (entry as typeof entry & { readonly detail: { readonly kind: number } }).detail;
      pauses.record(entry.duration / 1_000, { kind: gcKinds[kind] ?? "other" });
    }
  });
  observer.observe({ entryTypes: ["gc"] });
  return () => observer.disconnect();
}

/** Node measures the time between two ticks of a timer; the delay is what exceeds the timer's interval. */
function observeEventLoop(metrics: Metrics): () => void {
  const ticks = monitorEventLoopDelay({ resolution: eventLoopSampleMs });
  const statistics: Readonly<Record<string, () => number>> = {
    mean: () => ticks.mean,
    p50: () => ticks.percentile(50),
    p90: () => ticks.percentile(90),
    p99: () => ticks.percentile(99),
    max: () => ticks.max,
  };
  const gauges = Object.entries(statistics).map(([name, nanoseconds]) => {
    const help = `Event loop delay since the last collection of metrics: ${name}.`;
    return { nanoseconds, gauge: metrics.gauge(`nodejs_eventloop_lag_${name}_seconds`, help) };
  });
  metrics.onCollect(() => {
    if (ticks.count === 0) return;
    for (const { gauge, nanoseconds } of gauges) gauge.set(Math.max(0, nanoseconds() / 1e9 - eventLoopSampleMs / 1e3));
    ticks.reset();
  });
  ticks.enable();
  return () => void ticks.disable();
}
