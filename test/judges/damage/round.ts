// One round: damages one member, and judges what follows. Damage to a running member can stay hidden behind its memory, so
// once the cluster is whole that member is restarted, and the cluster must become whole again.
import { readFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { Prng } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import { compareVoters } from "../../../chaos/checkers/voters.ts";
import { damageMember, type DamageOrder } from "../../../chaos/faults/damage-member.ts";
import type { JudgedCluster } from "./judged-cluster.ts";

export const verdicts = ["whole", "wrong answer", "not whole", "others harmed"] as const;

export type Outcome = {
  readonly verdict: (typeof verdicts)[number];
  readonly kind: string;
  /** What was done, and what went wrong. */
  readonly story: string;
  /** The longer of the two waits for three equal voters. */
  readonly wholeMs: number;
  readonly isRepaired: boolean;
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
export async function runRound(round: DamageOrder, scene: Scene): Promise<Outcome | undefined> {
  const { cluster, victim, prng } = scene;
  const { store, restarter } = cluster;
  const before = await awaitWhole(scene);
  if (before.ids === undefined) throw new Error(`the cluster is not whole before a round: ${before.problem}`);
  const checkedBefore = cluster.checkedAnswers;
  const others = store.others(victim);
  const troublesOfOthers = (): number =>
    others.reduce((sum, name) => sum + restarter.exits(name) + repairsIn(store.logFile(name)), 0);
  const troublesBefore = troublesOfOthers();
  const repairsBefore = repairsIn(store.logFile(victim));
  await cluster.ask("compact");
  if (prng.chance(0.3)) await moveLeader(scene, before.ids);
  const role = (await store.leader()) === victim ? "leader" : "follower";
  const done = await damageMember(round, { store, restarter, victim, prng, meanwhile: () => cluster.ask("compact") });
  if (done === undefined) return undefined;
  const { signal } = done;

  let after = await awaitWhole(scene);
  if (round.isRunning && after.verdict === "whole") {
    await restarter.stop(victim, signal);
    restarter.start(victim);
    const again = await awaitWhole(scene);
    after = { ...again, wholeMs: Math.max(after.wholeMs, again.wholeMs) };
  }
  const isReplaced = (name: string): boolean =>
    after.ids !== undefined && after.ids.get(name) !== before.ids?.get(name);
  const areOthersHarmed = troublesOfOthers() > troublesBefore || others.some(isReplaced);
  const state = round.isRunning ? `running, later ${signal}` : `after ${signal}`;
  return {
    verdict: areOthersHarmed && after.verdict !== "wrong answer" ? "others harmed" : after.verdict,
    kind: done.kind,
    story: [`${victim} (${role}, ${state})`, done.story, after.problem].filter((part) => part !== undefined).join(": "),
    wholeMs: Math.round(after.wholeMs),
    isRepaired: repairsIn(store.logFile(victim)) > repairsBefore,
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

function repairsIn(logFile: string): number {
  return readFileSync(logFile, "utf8").split("repairing this member").length - 1;
}

function lastError(logFile: string): string {
  const lines = readFileSync(logFile, "utf8").trim().split("\n");
  return (lines.findLast((line) => /fatal|panic|error/i.test(line)) ?? lines.at(-1) ?? "").slice(0, 400);
}
