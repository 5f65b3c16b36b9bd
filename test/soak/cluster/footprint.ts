// Measures what a cluster's processes hold: memory, descriptors, metric series, and files.
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { must, parseProcessStat } from "@keelson/base";
import type { ClusterReport } from "@keelson/supervisor";
import { runCommand } from "../../e2e/local-cluster.ts";
import { anonymousMb } from "../../harness/process-usage.ts";

export type Footprint = {
  /** By `PROCESS descriptors`, `PROCESS series`, and `files`. */
  readonly figures: ReadonlyMap<string, number>;
  /** The metric series of all processes, each after its process's name. */
  readonly series: readonly string[];
};

export type Measured = {
  readonly dataDir: string;
  readonly processes: readonly { readonly name: string; readonly pid: number }[];
};

/** The processes of the report, and their parent, which also serves the API's load balancer and the dashboard. */
export function withSupervisor({ dataDir, processes }: ClusterReport): Measured {
  const children = processes.map(({ name, pid }) => ({ name, pid: must(pid, `${name} runs`) }));
  const { parentPid } = parseProcessStat(readFileSync(`/proc/${children[0]?.pid}/stat`, "utf8"));
  return { dataDir, processes: [...children, { name: "supervisor", pid: parentPid }] };
}

/** Throws if a process has ended. */
export async function measureFootprint({ dataDir, processes }: Measured): Promise<Footprint> {
  const figures = await countDescriptors(processes);
  const series: string[] = [];
  for (const { name, pid } of processes) {
    const own = await metricSeriesOf(pid);
    if (own.length > 0) figures.set(`${name} series`, own.length);
    series.push(...own.map((line) => `${name}: ${line}`));
  }
  figures.set("files", (await runCommand("find", [dataDir, "-printf", "."])).out.length);
  return { figures, series };
}

const sampleEveryMs = 1_000;
/** The supervisor probes all processes every five seconds, and keeps those connections for two. */
const descriptorSamples = 4;

/** The lowest of several counts. A leaked descriptor is in each of them. */
async function countDescriptors(processes: Measured["processes"]): Promise<Map<string, number>> {
  const counts = new Map<string, number>();
  for (let sample = 0; sample < descriptorSamples; sample++) {
    if (sample > 0) await sleep(sampleEveryMs);
    for (const { name, pid } of processes) {
      const key = `${name} descriptors`;
      counts.set(key, Math.min(counts.get(key) ?? Infinity, readdirSync(`/proc/${pid}/fd`).length));
    }
  }
  return counts;
}

/** Samples anonymous memory all the time, because a single reading depends on when garbage was last collected. */
export class MemorySampler {
  readonly #samples = new Map<string, number[]>();
  readonly #peaks = new Map<string, number>();

  constructor({ processes }: Measured) {
    setInterval(() => {
      for (const { name, pid } of processes) {
        if (!existsSync(`/proc/${pid}`)) continue; // `measureFootprint` reports that
        const mb = anonymousMb(pid);
        this.#samples.set(name, [...(this.#samples.get(name) ?? []), mb]);
        this.#peaks.set(name, Math.max(this.#peaks.get(name) ?? 0, mb));
      }
    }, sampleEveryMs).unref();
  }

  /** The means since the last call, by `PROCESS MB`. */
  takeMeans(): ReadonlyMap<string, number> {
    const means = new Map<string, number>();
    for (const [name, all] of this.#samples) means.set(`${name} MB`, all.reduce((sum, mb) => sum + mb) / all.length);
    this.#samples.clear();
    return means;
  }

  peakMb(name: string): number {
    return must(this.#peaks.get(name), `${name} was sampled`);
  }
}

/** Empty for containerd, NATS and the supervisor, which have no such flag. */
async function metricSeriesOf(pid: number): Promise<readonly string[]> {
  const words = readFileSync(`/proc/${pid}/cmdline`, "utf8");
  const address = /--(?:health-address=|listen-metrics-urls=http:\/\/)([\d.:]+)/.exec(words)?.[1];
  if (address === undefined) return [];
  const curl = ["curl", "--silent", "--fail", "--noproxy", "*", "--max-time", "60", `http://${address}/metrics`];
  const passwordFile = /--health-password-file=([^\0]+)/.exec(words)?.[1];
  if (passwordFile !== undefined) curl.push("--user", `keelson:${readFileSync(passwordFile, "utf8")}`);
  const { code, out } = await runCommand("nsenter", [`--net=/proc/${pid}/ns/net`, "--", ...curl]);
  if (code !== 0) throw new Error(`no metrics at ${address}: curl exited with ${code}`);
  return out.split("\n").filter((line) => /^\w/.test(line));
}
