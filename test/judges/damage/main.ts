// Damages the files of one member of three, again and again, under etcd's Go client. Exits with 1 unless the store became whole
// by itself after every round, without a wrong answer. With --etcd it only reports the same for etcd. See README.md.
import { appendFileSync, cpSync, existsSync, mkdtempSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { createPrng, must } from "@keelson/base";
import { ensureBundles, ownModulesFlag } from "@keelson/supervisor";
import type { DamageOrder } from "../../../chaos/faults/damage-member.ts";
import { listDataFiles } from "../../../chaos/faults/file-damage.ts";
import { buildEtcd, buildGoProgram } from "../../harness/go-programs.ts";
import { type ClusterOptions, JudgedCluster } from "./judged-cluster.ts";
import { type Result, summarize } from "./summary.ts";
import { runRound } from "./round.ts";

const { values } = parseArgs({
  options: {
    etcd: { type: "boolean", default: false },
    flips: { type: "string", default: "500" },
    only: { type: "string", default: "" },
    seed: { type: "string", default: "1" },
    clusters: { type: "string", default: "3" },
    results: { type: "string" },
    minutes: { type: "string", default: "Infinity" },
    "port-base": { type: "string", default: "26700" },
  },
});

/** Then the next round gets a new cluster, so that the WAL and the archive stay small. */
const roundsPerMember = 10;
const portsPerCluster = 20;

if (!values.etcd) await ensureBundles();
process.env["NODE_OPTIONS"] = ownModulesFlag;
const client = await buildGoProgram(join(import.meta.dirname, "client"), "damage-client");
const etcd = values.etcd ? await buildEtcd() : undefined;
const endMs = performance.now() + Number(values.minutes) * 60_000;
const results = readResults();
const planned = (await planRounds()).filter((round) => new RegExp(values.only).test(round.name));
const waiting = planned.filter((round) => !results.some(({ name }) => name === round.name));
await Promise.all(Array.from({ length: Number(values.clusters) }, (_, number) => runRounds(optionsOf(number))));

process.stdout.write(`\n${summarize(results)}\n`);
const hasFailed = !values.etcd && results.some(({ outcome }) => outcome !== undefined && outcome.verdict !== "whole");
if (waiting.length > 0) process.stdout.write(`${waiting.length} rounds are left\n`);
process.exitCode = hasFailed ? 1 : waiting.length > 0 ? 2 : 0;

function optionsOf(number: number): ClusterOptions {
  return { client, etcd, portBase: Number(values["port-base"]) + number * portsPerCluster };
}

function readResults(): Result[] {
  if (values.results === undefined || !existsSync(values.results)) return [];
  const lines = readFileSync(values.results, "utf8").split("\n");
  return lines.filter((line) => line !== "").map((line) => JSON.parse(line) as Result);
}

/** Every harm for each kind of file and directory that a member has, and then the flips. */
async function planRounds(): Promise<(DamageOrder & { readonly name: string })[]> {
  const cluster = await JudgedCluster.start(optionsOf(0));
  const dataDir = cluster.store.dataDir(must(cluster.store.names[0], "there are members"));
  const files = await listDataFiles(dataDir).finally(() => cluster.stop());
  const rounds = [];
  for (const [kind, ofKind] of Map.groupBy(files, (file) => file.kind)) {
    const canBeCut = ofKind.some(({ usedBytes }) => usedBytes > 0);
    for (const harm of canBeCut ? (["cut", "deleted", "older"] as const) : (["deleted", "older"] as const))
      for (const isRunning of [false, true])
        rounds.push({ name: `${kind} ${harm} ${isRunning ? "running" : "stopped"}`, harm, kind, isRunning });
  }
  for (let flip = 1; flip <= Number(values.flips); flip++)
    rounds.push({ name: `flip ${flip}`, harm: "flipped" as const, isRunning: flip % 2 === 0 });
  return rounds;
}

/** Takes rounds until none is left. A cluster is used until one fails on it. */
async function runRounds(options: ClusterOptions): Promise<void> {
  while (waiting.length > 0 && performance.now() < endMs) {
    const cluster = await JudgedCluster.start(options);
    try {
      for (const victim of Array.from({ length: roundsPerMember }, () => cluster.store.names).flat()) {
        const round = performance.now() < endMs ? waiting.shift() : undefined;
        if (round === undefined) return;
        const prng = createPrng(values.seed).fork(round.name);
        const outcome = await runRound(round, { cluster, victim, prng });
        record({ name: round.name, harm: round.harm, ...(outcome && { outcome }) });
        if (outcome === undefined || outcome.verdict === "whole") continue;
        if (etcd === undefined) keepLogs(cluster);
        break;
      }
    } finally {
      await cluster.stop();
    }
  }
}

function record(result: Result): void {
  const { name, outcome } = result;
  results.push(result);
  if (values.results !== undefined) appendFileSync(values.results, `${JSON.stringify(result)}\n`);
  const text = outcome && `${outcome.verdict} after ${(outcome.wholeMs / 1_000).toFixed(1)} s; ${outcome.story}`;
  process.stdout.write(`${name}: ${text ?? "nothing to damage"}\n`);
}

function keepLogs({ store }: JudgedCluster): void {
  const directory = mkdtempSync(join(tmpdir(), "keelson-logs-"));
  for (const name of store.names) cpSync(store.logFile(name), join(directory, `${name}.log`));
  process.stdout.write(`  the members' logs are in ${directory}\n`);
}
