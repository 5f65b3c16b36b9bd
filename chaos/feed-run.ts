// Runs the scenario of the change feed: a small cluster, its relays and their NATS, a writer, and mirrors that are compared
// with the cluster after each fault.
import { join } from "node:path";
import { AppError, createPrng, must } from "@keelson/base";
import { findProgram, mainOf, ownModulesFlag } from "@keelson/supervisor";
import { becomes } from "./becomes.ts";
import { differences, type Mirror } from "./checkers/mirrors.ts";
import { FeedPipeline, type FeedPipelineOptions } from "./cluster/feed-pipeline.ts";
import { WholeCluster } from "./cluster/whole-cluster.ts";
import type { FeedScenario, FeedStage, Stage } from "./contract.ts";
import type { RunOptions, RunResult } from "./result.ts";
import { createStage } from "./stage.ts";
import { FeedMirror } from "./traffic/feed-mirror.ts";
import { FeedWriter } from "./traffic/feed-writer.ts";

/** A running cluster, and the programs with which its feed is carried and read. */
export type FeedSite = FeedPipelineOptions & {
  /** Mirrors besides the two that every run has. They get the URLs of the NATS servers, and are not started yet. */
  readonly moreMirrors?: (urls: readonly string[]) => readonly Mirror[];
};

const patienceMs = 120_000;
const smallCluster = { storeMembers: 1, natsServers: 1, apiservers: 1, schedulers: 1, controllerManagers: 1, nodes: 0 };
/** A cluster without nodes leaves these ports free. */
const pipelinePortOffset = 180;

export async function runFeedScenario(scenario: FeedScenario, options: RunOptions): Promise<RunResult> {
  const cluster = await WholeCluster.start(options.portBase, options.onStart, smallCluster);
  const site = {
    directory: join(cluster.directory, "feed"),
    firstPort: options.portBase + pipelinePortOffset,
    natsServer: must(findProgram("nats-server"), "the scenario needs it"),
    keelson: [process.execPath, ownModulesFlag, mainOf("cli")],
    kubeconfig: cluster.kubeconfig,
    namespace: "chaos",
  };
  const onStart: RunOptions["onStart"] = (stop) => options.onStart(() => stop().finally(() => cluster.stop()));
  try {
    return await runFeedScenarioAt(site, scenario, { ...options, onStart });
  } finally {
    await cluster.stop();
  }
}

export async function runFeedScenarioAt(
  site: FeedSite,
  scenario: FeedScenario,
  options: Omit<RunOptions, "portBase">,
): Promise<RunResult> {
  const { kubeconfig, namespace } = site;
  const prng = createPrng(options.seed).fork(scenario.name);
  const pipeline = new FeedPipeline(site);
  const writer = new FeedWriter(kubeconfig, namespace, prng.fork("writer"));
  const repair = { kubeconfig, kinds: ["configmaps"], namespaces: [namespace] };
  const mirrors = [
    new FeedMirror("the mirror with only NATS", { servers: pipeline.urls }),
    new FeedMirror("the mirror with the API", { servers: pipeline.urls, repair }),
    ...(site.moreMirrors?.(pipeline.urls) ?? []),
  ];
  const stop = async (): Promise<void> => {
    await Promise.all([writer.close(), pipeline.stop(), ...mirrors.map((mirror) => mirror.stop())]);
  };
  options.onStart(stop);
  try {
    await writer.createNamespace();
    pipeline.start(...pipeline.servers, ...pipeline.relays);
    await pipeline.leader();
    for (const mirror of mirrors) mirror.start();
    const startedMs = performance.now();
    const record = createStage({ ...options, prng: prng.fork("faults") });
    const stage = feedStageOf(record.stage, { pipeline, writer, mirrors });
    writer.resume();
    await writer.writes(30);
    await stage.settle("the start");
    await scenario.run(stage).catch((error: unknown) => {
      if (record.violations.length === 0) throw error;
    });
    await writer.pause();
    const endMs = performance.now();
    const inEvents = mirrors.flatMap((mirror) => mirror.violations().map((text) => `${mirror.name}: ${text}`));
    return {
      scenario,
      startedMs,
      endMs,
      marks: record.marks,
      recoveries: record.recoveries([], endMs),
      checkers: ["mirrors", "events", "gaps are noticed", "stream replicas", "processes"],
      violations: [...record.violations, ...inEvents.map((text) => ({ checker: "events", text }))],
      calls: writer.calls,
      counts: {
        acknowledged: writer.calls.filter(({ ok }) => ok).length,
        faults: record.marks.filter(({ kind }) => kind === "fault").length,
        mirrors: mirrors.length,
      },
    };
  } finally {
    await stop();
  }
}

function feedStageOf(stage: Stage, parts: Pick<FeedStage, "pipeline" | "writer" | "mirrors">): FeedStage {
  const { pipeline, writer, mirrors } = parts;
  /** Waits until `problems` finds none. Otherwise the run ends, since each later round would wait as long. */
  const require = async (checker: string, after: string, problems: () => Promise<readonly string[]>): Promise<void> => {
    let found: readonly string[] = [];
    if (await becomes(async () => (found = await problems()).length === 0, patienceMs)) return;
    for (const text of found) stage.violation(checker, `after ${after}, ${text}`);
    throw new AppError("chaos.not-ready", `the feed has not recovered from ${after}`);
  };
  const settle = async (after: string): Promise<void> => {
    await writer.pause();
    const pausedMs = performance.now();
    await require("mirrors", after, async () => {
      const listed = await writer.list();
      return mirrors.flatMap((one) =>
        differences(one.objects(), listed)
          .slice(0, 3)
          .map((text) => `in ${one.name}, ${text}`),
      );
    });
    stage.recovered(after, performance.now() - pausedMs);
    await require("stream replicas", after, async () => {
      const ends = await pipeline.replicaEnds();
      return ends.every((end) => end !== undefined && end === ends[0]) ? [] : [`they end at ${ends.join(", ")}`];
    });
    await require("processes", after, async () => pipeline.exited.map((name) => `${name} has exited`));
    writer.resume();
  };
  return { ...stage, ...parts, settle, becomes: (condition) => becomes(condition, patienceMs) };
}
