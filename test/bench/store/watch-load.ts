// Watchers under full write load: events delivered per second and what they cost the member that serves them. The
// load goes to the leader, the watchers are on another member.
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";
import { cpuSeconds } from "../../harness/process-usage.ts";
import type { BenchCluster } from "./cluster.ts";
import { startWriters, writtenPrefix } from "./writers.ts";

export type WatchFigures = {
  readonly eventsPerSecond: number;
  readonly cpuPerMillion: number;
  readonly putsPerSecond: number;
};

const writers = 256;
const warmUpMs = 1_500;

export async function runWatchers(
  cluster: BenchCluster,
  options: { readonly watchers: number; readonly seconds: number; readonly valueBytes: number },
): Promise<WatchFigures> {
  const leader = await cluster.leader();
  const serving = cluster.members.find(({ name }) => name !== leader.name) ?? leader;
  const consumer = new URL("./watch-consumer.ts", import.meta.url).pathname;
  const child = spawn(
    process.execPath,
    [consumer, String(serving.clientPort), String(options.watchers), writtenPrefix],
    {
      stdio: ["pipe", "pipe", "inherit"],
    },
  );
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const count = async (): Promise<number> => {
    child.stdin.write("?\n");
    return Number((await lines.next()).value);
  };
  await lines.next();
  let puts = 0;
  const stopWriters = startWriters({
    ports: [leader.clientPort],
    count: writers,
    valueBytes: options.valueBytes,
    onAcknowledged: () => puts++,
  });
  const sample = async (): Promise<Readonly<Record<"events" | "puts" | "cpuSeconds" | "ms", number>>> => ({
    events: await count(),
    puts,
    cpuSeconds: cpuSeconds(serving.pid),
    ms: performance.now(),
  });
  try {
    await sleep(warmUpMs);
    const before = await sample();
    await sleep(options.seconds * 1_000);
    const after = await sample();
    const delivered = after.events - before.events;
    const seconds = (after.ms - before.ms) / 1_000;
    return {
      eventsPerSecond: delivered / seconds,
      cpuPerMillion: ((after.cpuSeconds - before.cpuSeconds) / delivered) * 1e6,
      putsPerSecond: (after.puts - before.puts) / seconds,
    };
  } finally {
    await stopWriters();
    child.kill("SIGKILL");
  }
}
