// Measures what a cluster's processes hold: memory, descriptors, metric series, and files.
import { readdirSync, readFileSync } from "node:fs";
import type { ClusterReport } from "@keelson/supervisor";
import { runCommand } from "../../e2e/local-cluster.ts";
import { anonymousMb } from "../../harness/process-usage.ts";

export type Footprint = {
  /** By `PROCESS MB`, `PROCESS descriptors`, `PROCESS series`, and `files`. */
  readonly figures: ReadonlyMap<string, number>;
  /** The metric series of all processes, each after its process's name. */
  readonly series: readonly string[];
};

/** Throws if a process of the report has ended. */
export async function measureFootprint({ dataDir, processes }: ClusterReport): Promise<Footprint> {
  const figures = new Map<string, number>();
  const series: string[] = [];
  for (const { name, pid } of processes) {
    if (pid === undefined) continue;
    figures.set(`${name} MB`, anonymousMb(pid));
    figures.set(`${name} descriptors`, readdirSync(`/proc/${pid}/fd`).length);
    const own = await metricSeriesOf(pid);
    if (own.length > 0) figures.set(`${name} series`, own.length);
    series.push(...own.map((line) => `${name}: ${line}`));
  }
  figures.set("files", (await runCommand("find", [dataDir, "-printf", "."])).out.length);
  return { figures, series };
}

/** Empty for containerd and NATS, which have no such flag. */
async function metricSeriesOf(pid: number): Promise<readonly string[]> {
  const words = readFileSync(`/proc/${pid}/cmdline`, "utf8");
  const address = /--(?:health-address=|listen-metrics-urls=http:\/\/)([\d.:]+)/.exec(words)?.[1];
  if (address === undefined) return [];
  const curl = ["curl", "--silent", "--fail", "--noproxy", "*", "--max-time", "60", `http://${address}/metrics`];
  const { code, out } = await runCommand("nsenter", [`--net=/proc/${pid}/ns/net`, "--", ...curl]);
  if (code !== 0) throw new Error(`no metrics at ${address}: curl exited with ${code}`);
  return out.split("\n").filter((line) => /^\w/.test(line));
}
