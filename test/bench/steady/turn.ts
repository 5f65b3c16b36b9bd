// One turn of the fixed load on one control plane, and its figures.
import { setTimeout as sleep } from "node:timers/promises";
import { percentile } from "../../harness/percentile.ts";
import { startProfiles } from "../cluster/profiles.ts";
import { countStillReady, readySince } from "../cluster/ready-nodes.ts";
import { type Latency, quantile, readRequests, type Requests, since } from "../cluster/requests.ts";
import { UsageLog } from "../cluster/usage-log.ts";
import type { Figures, Scenario } from "../upstream/compare.ts";
import type { ControlPlane } from "../upstream/control-planes.ts";
import { startFleet } from "../upstream/fleet.ts";
import { Generator, onSchedule, sleepUntil, type Span, type Timing } from "./generator.ts";
import { watchMainThreads } from "./main-threads.ts";
import { growthOf, judged } from "./verdict.ts";

export type Load = {
  readonly nodes: number;
  /** New pods per second. */
  readonly rate: number;
  readonly seconds: number;
  readonly warmUpSeconds: number;
  /** 0: the store's leader is never killed. */
  readonly killEverySeconds: number;
};

/** A kubelet's default. It renews at a quarter of that. */
const leaseSeconds = 40;
/** Not a round number, so that samples do not keep step with the Deployments. */
const backlogSamplesPerSecond = 7.3;
/** After the load, pods get this long to start. */
const drainMs = 15_000;

export function steadyLoad(load: Load): Scenario {
  return async (plane, startSeconds) => {
    const { client } = plane;
    const beganMs = performance.now();
    using generator = new Generator(client);
    await generator.prepare();
    await using fleet = await startFleet(plane, { nodes: load.nodes, leaseSeconds });
    const nodesBefore = await readySince(client);

    const setUpMs = performance.now();
    const fromMs = setUpMs + load.warmUpSeconds * 1000;
    const span = { fromMs, untilMs: fromMs + load.seconds * 1000 };
    const generating = generator.run(load.rate, { ...span, fromMs: setUpMs });
    await sleepUntil(fromMs);
    const stopProfiles = startProfiles(plane.pids);
    using usageLog = new UsageLog(plane.pids, { "simulated nodes": fleet.pid, generator: process.pid });
    const mainThreads = plane.kind === "keelson" ? watchMainThreads(plane.pids) : () => ({});
    const backlog: number[] = [];
    const [requestsBefore, kills, usage] = await Promise.all([
      readRequests(plane.apiservers),
      killLeaders(plane, load.killEverySeconds, span),
      sleepUntil(span.untilMs).then(() => ({ ...usageLog.figures(), ...mainThreads() })),
      onSchedule(backlogSamplesPerSecond, span, () => backlog.push(generator.backlog)),
      generating,
    ]);
    const requests = since(requestsBefore, await readRequests(plane.apiservers));
    while (generator.backlog > 0 && performance.now() < span.untilMs + drainMs) await sleep(100);
    const latencies = latencyFigures(generator, requests, span);
    const unstarted = generator.backlog;
    stopProfiles();

    const stayedReady = await countStillReady(client, nodesBefore);
    const renewalsDue = (load.nodes * load.seconds) / (leaseSeconds / 4);
    return {
      ...latencies,
      "backlog of pods, median": percentile(backlog, 50),
      "backlog of pods, largest": percentile(backlog, 100),
      [judged.growth]: growthOf(backlog),
      [judged.unstarted]: unstarted,
      [judged.lostNodes]: load.nodes - stayedReady,
      [judged.renewals]: (100 * (requests.get("PUT leases")?.total ?? 0)) / renewalsDue,
      "leaders killed": kills,
      "retries of the generator": generator.retries,
      "writes per second": writesOf(requests).reduce((sum, [, { total }]) => sum + total, 0) / load.seconds,
      ...usage,
      "seconds to set up": startSeconds + (setUpMs - beganMs) / 1000,
    };
  };
}

/** Kills in the middle of each interval, so that the recovery is measured too. Resolves with the number of kills. */
async function killLeaders(plane: ControlPlane, everySeconds: number, { fromMs, untilMs }: Span): Promise<number> {
  if (everySeconds === 0) return 0;
  let kills = 0;
  for (let dueMs = fromMs + everySeconds * 500; dueMs < untilMs; dueMs += everySeconds * 1000) {
    await sleepUntil(dueMs);
    await plane.killStoreLeader();
    kills++;
  }
  return kills;
}

/** The components' writes are from the API server's histograms. The generator has timed its own, and the pods. */
function latencyFigures(generator: Generator, requests: Requests, { fromMs }: Span): Figures {
  const nowMs = performance.now();
  // What is not done has taken at least until now.
  const waitsOf = (timings: readonly Timing[]): number[] =>
    timings.filter(({ dueMs }) => dueMs >= fromMs).map(({ dueMs, doneMs = nowMs }) => doneMs - dueMs);
  const writes = [
    ...writesOf(requests).map(([name, latency]) => [`p99 ms, ${name}`, quantile(latency, 0.99) * 1000] as const),
    ...[...generator.writes].map(([name, all]) => [`p99 ms from due, ${name}`, percentile(waitsOf(all), 99)] as const),
  ];
  const startups = waitsOf(generator.pods);
  return {
    ...Object.fromEntries(writes),
    [judged.write]: Math.max(...writes.map(([, ms]) => ms)),
    "p50 ms from due, a pod's startup": percentile(startups, 50),
    [judged.startup]: percentile(startups, 99),
  };
}

function writesOf(requests: Requests): readonly (readonly [name: string, Latency])[] {
  const writes = [...requests].filter(([name, { total }]) => total > 0 && /^(POST|PUT|PATCH|APPLY|DELETE) /.test(name));
  return writes.toSorted(([a], [b]) => a.localeCompare(b));
}
