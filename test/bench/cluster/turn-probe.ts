// Preloaded into every process of a cluster: records the CPU time of long turns of its event loop, one per line. Unlike
// the event loop's delay, that does not grow when the machine is busy.
import { appendFileSync } from "node:fs";
import { join } from "node:path";

const directory = process.env["KEELSON_BENCH_TURNS"];
const sampleMs = 20;
let beforeMs: number | undefined;

function sample(file: string): void {
  const { user, system } = process.threadCpuUsage();
  const nowMs = (user + system) / 1000;
  const turnMs = nowMs - (beforeMs ?? nowMs);
  beforeMs = nowMs;
  if (turnMs > 2 * sampleMs) appendFileSync(file, `${turnMs.toFixed(0)}\n`);
}

if (directory !== undefined) setInterval(sample, sampleMs, join(directory, String(process.pid))).unref();
