// One round: damages one member, and judges what follows. Damage to a running member can stay hidden behind its memory, so
// once the cluster is whole that member is restarted, and the cluster must become whole again.
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { Prng } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { compareVoters } from "../../../chaos/checkers/voters.ts";
import {
  cutFile,
  type DataFile,
  deleteFile,
  flipBit,
  forgetRepairs,
  keepCopy,
  listDataFiles,
  pickFileToFlip,
  putCopyBack,
  unlessGone,
} from "../../../chaos/faults/file-damage.ts";
import { commitMs, type JudgedCluster } from "./judged-cluster.ts";

export type Round = {
  readonly harm: "flipped" | "cut" | "deleted" | "older";
  /** The kind of file. Undefined: a random one. */
  readonly kind?: string;
  readonly isRunning: boolean;
};

export const verdicts = ["whole", "wrong answer", "not whole", "others harmed"] as const;

export type Outcome = {
  readonly verdict: (typeof verdicts)[number];
  readonly kind: string;
  /** What was done, and what went wrong. */
  readonly story: string;
  /** The longer of the two waits for three equal voters. */
  readonly wholeMs: number;
  /** The member came back with a new ID. */
  readonly isReplaced: boolean;
  readonly checkedAnswers: number;
};

type Judgement = Pick<Outcome, "verdict" | "wholeMs"> & {
  readonly problem?: string;
  readonly ids?: ReadonlyMap<string, bigint>;
};

type Scene = { readonly cluster: JudgedCluster; readonly victim: string; readonly prng: Prng };

const wholeMsMax = 60_000;
/** A member that has exited this often after one damage is in a restart loop, and is not waited for any longer. */
const exitsMax = 5;
/** The pause between two looks grows with the wait, from the first to the second. */
const pollMsMin = 150;
const pollMsMax = 2_000;

/** Undefined: there is no such file, or it never changes, so nothing was damaged. */
export async function runRound(round: Round, scene: Scene): Promise<Outcome | undefined> {
  const { cluster, victim, prng } = scene;
  const { store, restarter } = cluster;
  const before = await awaitWhole(scene);
  if (before.ids === undefined) throw new Error(`the cluster is not whole before a round: ${before.problem}`);
  const checkedBefore = cluster.checkedAnswers;
  const others = store.others(victim);
  const exitsOfOthers = (): number => others.reduce((sum, name) => sum + restarter.exits(name), 0);
  const exitsBefore = exitsOfOthers();
  await forgetRepairs(store.dataDir(victim));
  await cluster.ask("compact");
  if (prng.chance(0.3)) await moveLeader(scene, before.ids);
  const role = (await store.leader()) === victim ? "leader" : "follower";
  const signal = prng.pick(["SIGTERM", "SIGKILL"] as const);

  const older = round.harm === "older" ? await keepOlderCopy(round, scene) : undefined;
  if (!round.isRunning) await restarter.stop(victim, signal);
  const file = round.harm === "older" ? older : await pickFile(round, scene);
  const done = file && (await unlessGone(harm(round, file, scene)));
  if (!round.isRunning) restarter.start(victim);
  if (file === undefined || done === undefined) return undefined;

  let after = await awaitWhole(scene);
  if (round.isRunning && after.verdict === "whole") {
    await restarter.stop(victim, signal);
    restarter.start(victim);
    const again = await awaitWhole(scene);
    after = { ...again, wholeMs: Math.max(after.wholeMs, again.wholeMs) };
  }
  const isReplaced = (name: string): boolean =>
    after.ids !== undefined && after.ids.get(name) !== before.ids?.get(name);
  const areOthersHarmed = exitsOfOthers() > exitsBefore || others.some(isReplaced);
  const state = round.isRunning ? `running, later ${signal}` : `after ${signal}`;
  return {
    verdict: areOthersHarmed && after.verdict !== "wrong answer" ? "others harmed" : after.verdict,
    kind: file.kind,
    story: [`${victim} (${role}, ${state})`, done, after.problem].filter((part) => part !== undefined).join(": "),
    wholeMs: Math.round(after.wholeMs),
    isReplaced: isReplaced(victim),
    checkedAnswers: cluster.checkedAnswers - checkedBefore,
  };
}

/** Waits for three equal voters, each of which has answered the client's audit. */
async function awaitWhole({ cluster, victim }: Scene): Promise<Judgement> {
  const { store, restarter } = cluster;
  const startedMs = performance.now();
  const exitsBefore = restarter.exits(victim);
  for (let pollMs = pollMsMin; ; pollMs = Math.min(1.2 * pollMs, pollMsMax)) {
    const voters = await compareVoters(store);
    // A member that differs from the others must still not say anything wrong.
    const mayAnswer = voters.areEqual || voters.problem === "the hashes differ";
    const unanswered = await cluster.ask(mayAnswer ? "audit" : "report");
    const wholeMs = performance.now() - startedMs;
    if (cluster.wrong !== undefined) return { verdict: "wrong answer", wholeMs, problem: cluster.wrong };
    if (voters.areEqual && unanswered === undefined && wholeMs <= wholeMsMax)
      return { verdict: "whole", wholeMs, ids: voters.ids };
    if (restarter.exits(victim) - exitsBefore >= exitsMax || !restarter.isActive(victim))
      return { verdict: "not whole", wholeMs, problem: `it stays down: ${lastError(store.logFile(victim))}` };
    if (wholeMs > wholeMsMax)
      return { verdict: "not whole", wholeMs, problem: voters.areEqual ? (unanswered ?? "too late") : voters.problem };
    await sleep(pollMs);
  }
}

async function moveLeader({ cluster: { store }, victim }: Scene, ids: ReadonlyMap<string, bigint>): Promise<void> {
  const request = { targetID: ids.get(victim) ?? 0n };
  const leader = store.channel(await store.leader());
  // If the transfer fails, the victim is damaged as a follower.
  await leader.unary(etcdserverpb.Maintenance.MoveLeader, request, { timeoutMs: 2_000 }).catch(() => undefined);
}

async function pickFile({ kind }: Round, { cluster, victim, prng }: Scene): Promise<DataFile | undefined> {
  const files = await listDataFiles(cluster.store.dataDir(victim));
  if (kind === undefined) return pickFileToFlip(files, prng);
  const ofKind = files.filter((file) => file.kind === kind);
  const used = ofKind.filter(({ usedBytes }) => usedBytes > 0);
  return used.length > 0 ? prng.pick(used) : ofKind[0];
}

/** Copies a file, and lets the member write on. */
async function keepOlderCopy(round: Round, scene: Scene): Promise<DataFile | undefined> {
  const { cluster, victim } = scene;
  cluster.store.pause(victim);
  const file = await pickFile(round, scene);
  if (file !== undefined) await keepCopy(cluster.store.dataDir(victim), file, copyDirectory(cluster));
  cluster.store.resume(victim);
  await sleep(commitMs);
  await cluster.ask("compact");
  await sleep(commitMs);
  return file;
}

function harm(round: Round, file: DataFile, { cluster, victim, prng }: Scene): Promise<string | undefined> {
  const dataDir = cluster.store.dataDir(victim);
  switch (round.harm) {
    case "flipped":
      return flipBit(dataDir, file, prng);
    case "cut":
      return cutFile(dataDir, file, prng);
    case "deleted":
      return deleteFile(dataDir, file);
    case "older":
      return putCopyBack(dataDir, file, copyDirectory(cluster));
  }
}

function copyDirectory({ store }: JudgedCluster): string {
  return join(store.directory, "older");
}

function lastError(logFile: string): string {
  const lines = readFileSync(logFile, "utf8").trim().split("\n");
  return (lines.findLast((line) => /fatal|panic|error/i.test(line)) ?? lines.at(-1) ?? "").slice(0, 400);
}
