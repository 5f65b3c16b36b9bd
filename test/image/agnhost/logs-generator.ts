// Writes numbered lines that look like an API server's log, evenly over a time.
import { randomInt } from "node:crypto";
import { writeSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parseFlags } from "./flags.ts";
import { fatal, parseDuration } from "./go-text.ts";

const methods = ["GET", "POST", "PUT"] as const;
const namespaces = ["kube-system", "default", "ns"] as const;

export async function run(args: readonly string[]): Promise<void> {
  const { flags } = parseFlags(
    args,
    { "log-lines-total": 0, "run-duration": "0" },
    { t: "log-lines-total", d: "run-duration" },
  );
  const total = flags["log-lines-total"];
  const duration = parseDuration(flags["run-duration"]) ?? 0;
  if (total <= 0) fatal(`Invalid total number of lines: ${total}`);
  if (duration <= 0) fatal(`Invalid duration: ${flags["run-duration"]}`);

  const started = performance.now();
  for (let id = 0; id < total; id++) {
    writeSync(2, `${line(id)}\n`);
    // Late on a busy machine: Node would warn of a negative time, in three lines more.
    await sleep(Math.max(0, started + ((id + 1) * duration) / total - performance.now()));
  }
}

function line(id: number): string {
  const now = new Date().toISOString();
  const stamp = `I${now.slice(5, 7)}${now.slice(8, 10)} ${now.slice(11, 23)}000 ${String(process.pid).padStart(7)}`;
  const pod = randomInt(36 ** 3, 36 ** 4).toString(36);
  const request = `${methods[randomInt(3)]} /api/v1/namespaces/${namespaces[randomInt(3)]}/pods/${pod}`;
  return `${stamp} logs-generator] ${id} ${request} ${randomInt(200, 600)}`;
}
