// `node test/soak/cluster/main.ts --rounds 2000`: ages a cluster with real containers and short retentions, and exits
// with 1 if anything grows. ../README.md lists the checks.
import { rmSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import { parseArgs } from "node:util";
import { becomes } from "../../../chaos/becomes.ts";
import { leftovers, takeCensus } from "../../../chaos/checkers/leftovers.ts";
import { NodesCluster } from "../../../chaos/cluster/nodes-cluster.ts";
import { temporaryDirectory } from "../../e2e/local-cluster.ts";
import { bundledEnvironment } from "../../runners/suite/bundled-programs.ts";
import { type Footprint, measureFootprint, MemorySampler, withSupervisor } from "./footprint.ts";
import { runRounds } from "./round.ts";

const { values } = parseArgs({
  options: {
    rounds: { type: "string", default: "2000" },
    parallel: { type: "string", default: "2" },
    lists: { type: "string", default: "10" },
  },
});
const rounds = Number(values.rounds);
const parallel = Number(values.parallel);
const lists = Number(values.lists);
if (![rounds, parallel, lists].every((count) => Number.isInteger(count) && count > 0))
  throw new Error("--rounds, --parallel and --lists must be positive integers");

const retentions = [
  "--history=1m",
  "--history-secrets=1m",
  "--extra-args=apiserver.event-ttl=1m,apiserver.log-store-max-age=1m,apiserver.log-store-max-size=16Mi",
];
/** Descriptors, files and series are counted after each batch, when no round is under way. */
const roundsPerBatch = 40;
/** What is retained for a time grows with the rate, so the rate must not follow the machine's speed. */
const batchMsMin = 60_000;
/** The caches are not full in the middle of a shorter run, so its growth is shown but not judged. */
const judgedRoundsMin = 1_000;
const growthMax = 0.05;
/** A process may always have this many descriptors more, since one connection is a large share of a few. */
const descriptorsSlack = 2;
const apiServerMbMax = 200;
/**
 * A NATS server loads and drops blocks of up to 8 MB, so its memory varies by more than `growthMax` without any leak. It has an
 * absolute bound instead.
 */
const natsMbMax = 96;
/** Prometheus keeps every series of the last two to three hours in memory, also those of each round's deleted CRD and pod. */
const metricsDatabaseMbMax = 96 + Math.ceil(rounds / 10);
const settleMs = 120_000;

const say = (line: string): void => void process.stdout.write(`${line}\n`);

Object.assign(process.env, await bundledEnvironment());
const folder = temporaryDirectory("soak");
const cluster = await NodesCluster.start(() => undefined, ["--nodes=1", ...retentions]);
// Only kubectl inherits this. It lives for seconds, and would spend much of them on collecting garbage.
process.env["GOGC"] = "off";
try {
  const problems = await age();
  for (const problem of problems) say(`FAIL ${problem}`);
  if (problems.length === 0) say(rounds < judgedRoundsMin ? "ok, but too short to judge growth" : "ok");
  process.exitCode = problems.length === 0 ? 0 : 1;
} finally {
  await cluster.stop();
  rmSync(folder, { recursive: true, force: true });
}

async function age(): Promise<readonly string[]> {
  const status = await cluster.status();
  const report = withSupervisor(status);
  const startedMs = performance.now();
  // What a node's first pod leaves is shared by all that follow.
  for (const node of cluster.runningNodes) await cluster.create(`resident-${node}`, node);
  await cluster.kubectl("wait", "--for=condition=Ready", "pods", "--all", `--timeout=${settleMs}ms`);
  // Each process but the supervisor has a mirror pod, whose directory must be in the first census.
  const areMirrored = async (): Promise<boolean> => {
    const pods = await cluster.kubectl(
      "get",
      "pods",
      "-n=kube-system",
      "--field-selector=status.phase=Running",
      "-o=name",
    );
    return pods.trim().split("\n").length >= report.processes.length - 1;
  };
  if (!(await becomes(areMirrored, settleMs))) throw new Error("some processes have no mirror pod");
  const before = await takeCensus(cluster);
  const footprints: Footprint[] = [];
  const memory = new MemorySampler(report);
  for (let done = 0; done < rounds;) {
    const end = Math.min(rounds, done + roundsPerBatch);
    const work = async (): Promise<void> => {
      while (done < end) {
        const names = Array.from({ length: Math.min(lists, end - done) }, () => `round-${++done}`);
        await runRounds(cluster, { names, folder });
      }
    };
    await Promise.all([...Array.from({ length: parallel }, work), sleep(batchMsMin)]);
    const { figures, series } = await measureFootprint(report);
    const means = memory.takeMeans();
    footprints.push({ series, figures: new Map([...means, ...figures]) });
    if (footprints.length === 1) say(`rounds, seconds, files, ${[...means.keys()].join(", ")}`);
    const row = [done, (performance.now() - startedMs) / 1_000, figures.get("files") ?? 0, ...means.values()];
    say(row.map((figure) => figure.toFixed(0).padStart(5)).join(" "));
  }
  const bounds = new Map<string, number>();
  for (const { kind, name } of status.processes) {
    if (kind === "nats" || kind === "log-store") bounds.set(name, natsMbMax);
    if (kind === "metrics-database") bounds.set(name, metricsDatabaseMbMax);
  }
  const grown = compareHalves(footprints, new Set([...bounds.keys()].map((name) => `${name} MB`)));
  let left: readonly string[] = [];
  await becomes(async () => (left = leftovers(before, await takeCensus(cluster))).length === 0, settleMs);
  bounds.set("apiserver-1", apiServerMbMax);
  const tooLarge = [...bounds].flatMap(([name, mbMax]) => {
    const line = `${name} reached ${Math.round(memory.peakMb(name))} MB; its bound is ${mbMax} MB`;
    say(`     ${line}`);
    return memory.peakMb(name) < mbMax ? [] : [line];
  });
  const { series } = await measureFootprint(report);
  return [
    ...left,
    ...(rounds < judgedRoundsMin ? [] : grown),
    ...tooLarge,
    ...series.filter((line) => /round-\d/.test(line)).slice(0, 10),
  ];
}

/**
 * Prints each figure in the first half and at the end, as means over a fifth of the run. Returns those that have grown, except
 * the `bounded` ones. Memory rises and falls for minutes with the garbage collector's pacing, so its highest mean of the first
 * half counts. With a leak, that is the one at the middle, as for the other figures.
 */
function compareHalves(footprints: readonly Footprint[], bounded: ReadonlySet<string>): readonly string[] {
  const width = Math.ceil(footprints.length / 5);
  const meanUpTo = (end: number, name: string): number =>
    footprints.slice(end - width, end).reduce((sum, { figures }) => sum + (figures.get(name) ?? 0), 0) / width;
  const half = Math.ceil(footprints.length / 2);
  return [...(footprints[0]?.figures.keys() ?? [])].flatMap((name) => {
    const means = Array.from({ length: half - width + 1 }, (_, i) => meanUpTo(width + i, name));
    const before = name.endsWith(" MB") ? Math.max(...means) : meanUpTo(half, name);
    const last = meanUpTo(footprints.length, name);
    const line = `${name}: ${before.toFixed(1)} to ${last.toFixed(1)}`;
    say(`     ${line}`);
    if (bounded.has(name)) return [];
    const slack = name.endsWith(" descriptors") ? descriptorsSlack : 0;
    return last - before > Math.max(slack, before * growthMax) ? [line] : [];
  });
}
