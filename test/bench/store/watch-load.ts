// Watchers under full write load: events delivered per second and what they cost the member that serves them. The
// load goes to the leader, the watchers are on another member.
import { spawn } from "node:child_process";
import { createInterface } from "node:readline";
import { cpuSeconds } from "../../harness/process-usage.ts";
import type { BenchCluster } from "./cluster.ts";
import type { Load } from "./load/load.ts";

export type WatchFigures = {
  readonly eventsPerSecond: number;
  readonly cpuPerMillion: number;
  readonly putsPerSecond: number;
};

export async function runWatchers(
  cluster: BenchCluster,
  load: Load,
  options: { readonly watchers: number; readonly seconds: number; readonly valueBytes: number },
): Promise<WatchFigures> {
  const leader = await cluster.leader();
  const serving = cluster.members.find(({ name }) => name !== leader.name) ?? leader;
  const consumer = new URL("./watch-consumer.ts", import.meta.url).pathname;
  const child = spawn(
    process.execPath,
    [consumer, String(serving.clientPort), String(options.watchers), "/registry/pods/"],
    {
      stdio: ["pipe", "pipe", "inherit"],
    },
  );
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]();
  const count = async (): Promise<number> => {
    child.stdin.write("?\n");
    return Number((await lines.next()).value);
  };
  try {
    await lines.next();
    const { seconds, valueBytes } = options;
    const putting = load.run({ load: "put", inFlight: 256, valueBytes: [valueBytes], seconds: seconds + 2 });
    await new Promise((resolve) => setTimeout(resolve, 1_500));
    const [events, cpu, since] = [await count(), cpuSeconds(serving.pid), performance.now()];
    await new Promise((resolve) => setTimeout(resolve, seconds * 1_000));
    const delivered = (await count()) - events;
    const cpuPerMillion = ((cpuSeconds(serving.pid) - cpu) / delivered) * 1e6;
    const eventsPerSecond = (delivered / (performance.now() - since)) * 1_000;
    const puts = await putting;
    return { eventsPerSecond, cpuPerMillion, putsPerSecond: puts.requests / puts.seconds };
  } finally {
    child.kill("SIGKILL");
  }
}
