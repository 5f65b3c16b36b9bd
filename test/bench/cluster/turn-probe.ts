// Preloaded into every process of a cluster: records the CPU time of the longest turn of its event loop. Unlike the
// event loop's delay, that does not grow when the machine is busy.
import { writeFileSync } from "node:fs";
import { join } from "node:path";

const directory = process.env["KEELSON_BENCH_TURNS"];
const sampleMs = 20;
let longestMs = 0;
let beforeMs: number | undefined;

function sample(file: string): void {
  const { user, system } = process.threadCpuUsage();
  const nowMs = (user + system) / 1000;
  const turnMs = nowMs - (beforeMs ?? nowMs);
  beforeMs = nowMs;
  if (turnMs <= longestMs) return;
  longestMs = turnMs;
  writeFileSync(file, longestMs.toFixed(0));
}

if (directory !== undefined) setInterval(sample, sampleMs, join(directory, String(process.pid))).unref();
