// The metrics registry beside prom-client: CPU time per update and scrape, and what each adds to a process that starts.
import { execFileSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { Counter, Histogram, Registry } from "prom-client";
import { build } from "rolldown";
import { createMetrics } from "@keelson/adapters/telemetry";
import { median } from "../median.ts";
import { cpuMicros, microsPerCall, printRow } from "./measure.ts";

const calls = 300_000;
const scrapes = 30;
const buckets = Array.from({ length: 14 }, (_, i) => 0.001 * 2 ** i);
/** 200 series with the labels of apiserver_request_total. */
const series = Array.from({ length: 200 }, (_, i) => ({
  verb: ["GET", "LIST", "POST", "PUT"][i % 4] as string,
  group: "apps",
  version: "v1",
  resource: `resource-${i >> 2}`,
  code: "200",
}));
const labelsAt = (i: number): Record<string, string> => ({ ...series[i % series.length] });

export async function metrics(): Promise<void> {
  const own = createMetrics();
  const [ownPlain, ownCounter] = [own.counter("plain_total", "Plain."), own.counter("requests_total", "Requests.")];
  const ownHistogram = own.histogram("request_seconds", "Time.", buckets);
  const registry = new Registry();
  const labelled = { registers: [registry], labelNames: Object.keys(labelsAt(0)) };
  const plain = new Counter({ name: "plain_total", help: "Plain.", registers: [registry] });
  const counter = new Counter({ name: "requests_total", help: "Requests.", ...labelled });
  const histogram = new Histogram({ name: "request_seconds", help: "Time.", buckets, ...labelled });
  const compare = (what: string, ...both: ((i: number) => void)[]): void =>
    printRow(`  ${what}, µs`, ...both.map((call) => microsPerCall(calls, call)));
  printRow("Metrics", "ours", "prom-client");
  compare(
    "counter without labels",
    () => ownPlain.add(1),
    () => plain.inc(1),
  );
  compare(
    "counter with 5 labels",
    (i) => ownCounter.add(1, labelsAt(i)),
    (i) => counter.inc(labelsAt(i), 1),
  );
  compare(
    "histogram with 5 labels",
    (i) => ownHistogram.record(0.003, labelsAt(i)),
    (i) => histogram.observe(labelsAt(i), 0.003),
  );
  printRow(
    "  scrape of 3,600 samples, ms",
    await scrapeMs(() => own.expose()),
    await scrapeMs(() => registry.metrics()),
  );
  const loads = await loadPromClient();
  printRow("  loading it with its default metrics, ms", "", median(loads.map(([ms]) => ms)) ?? 0);
  printRow("  resident memory for that, MB", "", median(loads.map(([, megabytes]) => megabytes)) ?? 0);
}

async function scrapeMs(scrape: () => string | Promise<string>): Promise<number> {
  const before = cpuMicros();
  for (let i = 0; i < scrapes; i++) Buffer.from(await scrape());
  return (cpuMicros() - before) / scrapes / 1_000;
}

/** Bundled and with a warm compile cache, as services start, in processes that have loaded the modules of Node that all use. */
async function loadPromClient(): Promise<readonly (readonly [cpuMs: number, megabytes: number])[]> {
  const directory = mkdtempSync(join(tmpdir(), "keelson-bench-"));
  const file = join(directory, "prom-client.cjs");
  const script = `
    for (const name of ["http", "tls", "crypto", "v8", "perf_hooks"]) require("node:" + name);
    const [cpu, rss] = [process.cpuUsage(), process.memoryUsage.rss()];
    require(${JSON.stringify(file)}).collectDefaultMetrics();
    const { user, system } = process.cpuUsage(cpu);
    process.stdout.write(JSON.stringify([(user + system) / 1e3, (process.memoryUsage.rss() - rss) / 2 ** 20]));`;
  const options = { env: { NODE_COMPILE_CACHE: directory }, encoding: "utf8" } as const;
  try {
    const input = fileURLToPath(import.meta.resolve("prom-client"));
    await build({ input, platform: "node", output: { file, format: "cjs" } });
    return Array.from({ length: 9 }, () => {
      const output = execFileSync(process.execPath, ["--input-type=commonjs", "-e", script], options);
      return JSON.parse(output) as [number, number];
    });
  } finally {
    rmSync(directory, { recursive: true });
  }
}
