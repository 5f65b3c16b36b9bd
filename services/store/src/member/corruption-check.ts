// Compares a member with the voters, to find what no checksum can: a bug, or damage from before there were checksums.
//
// Each member judges only itself. If a majority of the voters has another hash, it reports damage, and is repaired while they
// go on. If hashes differ and none has a majority, nobody knows who is right: it raises the CORRUPT alarm, which stops
// writes, and disarms it once a majority has its contents.
//
// Two hashes are compared. The state hash covers the changes that were applied, and costs nothing. The content hash reads all
// that a member holds, at an entry that is proposed for that purpose.
import { AppError } from "@keelson/base";
import type { StoreState } from "@keelson/etcd";
import { type Counter, DamageError, type Scope } from "@keelson/ports";
import type { HashPoint } from "@keelson/replication";
import { etcdserverpb } from "@keelson/wire";
import {
  comparisonBytesPerSecond,
  comparisonIntervalMsMin,
  corruptionCheckMs,
  corruptionSettleMs,
  disputedRoundsMax,
} from "./limits.ts";
import { readInBackground } from "./scrub-loop.ts";
import type { StoreNode } from "./store-node.ts";

const { CORRUPT } = etcdserverpb.AlarmType;
const { ACTIVATE, DEACTIVATE } = etcdserverpb.AlarmAction;

/** `undecided`: the answers are too few, but all agree. `disputed`: they differ, and none has a majority. */
export type Verdict = "sound" | "outvoted" | "disputed" | "undecided";

/** `votes` are the hashes of the voters that have answered, with `own` if this member is one. */
export function verdictOf(own: number, votes: readonly number[], voters: number): Verdict {
  const winner = votes.find((hash) => 2 * votes.filter((other) => other === hash).length > voters);
  if (winner !== undefined) return winner === own ? "sound" : "outvoted";
  return votes.every((hash) => hash === own) ? "undecided" : "disputed";
}

/** This member's hash; undefined if it does not have that one, or not yet. */
export function hashAt(state: StoreState, { revision, index }: HashPoint): number | undefined {
  if (revision === undefined) return state.contentMark?.index === index ? state.contentMark.result : undefined;
  try {
    return state.openRevision(revision)?.stateHash;
  } catch (error) {
    unlessUnreadable(error);
    return undefined;
  }
}

/** Runs until the member stops. */
export function runCorruptionCheck(node: StoreNode): void {
  const { scope, telemetry } = node.options;
  const checks = telemetry.metrics.counter("keelson_store_corruption_checks_total", "Corruption checks run.");
  scope.run("compare-changes", (loop) => compareChanges(node, new Comparison(node, "changes", checks), loop));
  scope.run("compare-contents", (loop) => compareContents(node, new Comparison(node, "contents", checks), loop));
  scope.run("mark-contents", (loop) => markContents(node, loop));
}

async function compareChanges({ state }: StoreNode, comparison: Comparison, scope: Scope): Promise<void> {
  for (let agreed = 0; !scope.stopped;) {
    await scope.sleep(corruptionCheckMs);
    const { revision } = state;
    const own = scope.stopped || revision === agreed ? undefined : hashAt(state, { revision });
    if (own === undefined) continue;
    await scope.sleep(corruptionSettleMs); // let the others apply it
    if ((await comparison.judge({ revision }, own)) === "sound") agreed = revision;
  }
}

async function compareContents(node: StoreNode, comparison: Comparison, scope: Scope): Promise<void> {
  for (let agreed = 0, hashed = 0; !scope.stopped;) {
    await scope.sleep(corruptionCheckMs);
    const mark = node.state.contentMark;
    if (mark === undefined || mark.index === agreed) continue;
    if (mark.index !== hashed) {
      hashed = mark.index;
      await readInBackground(node, mark.hash()).catch(unlessUnreadable);
    }
    if (mark.result === undefined || (await comparison.judge({ index: mark.index }, mark.result)) !== "sound") continue;
    agreed = mark.index;
    await setOwnAlarm(node, DEACTIVATE);
  }
}

/**
 * A voter asks for a comparison when it has started, because it may have been upgraded, repaired or away. After that the leader
 * asks, as often as the size of the store allows.
 */
async function markContents({ state, group, proposer, options }: StoreNode, scope: Scope): Promise<void> {
  let hasAsked = false;
  let last = { index: 0, seenMs: 0 };
  while (!scope.stopped) {
    await scope.sleep(corruptionCheckMs);
    if (scope.stopped || group.leader === undefined || group.isLearner || group.status().members.length < 2) continue;
    const nowMs = options.clock.monoMs();
    const index = state.contentMark?.index ?? last.index;
    if (index !== last.index) last = { index, seenMs: nowMs };
    const dueMs = last.seenMs + comparisonIntervalMsMin + (1_000 * state.liveBytes) / comparisonBytesPerSecond;
    if (hasAsked && (nowMs < dueMs || !group.isConfirmedLeader())) continue;
    try {
      await proposer.propose({ timeMark: { comparesContents: true } });
      hasAsked = true;
    } catch (error) {
      options.telemetry.logger.log("debug", "could not propose a comparison", { cause: error });
    }
  }
}

/** One series of comparisons. */
class Comparison {
  readonly #node: StoreNode;
  readonly #subject: "changes" | "contents";
  readonly #checks: Counter;
  #disputedRounds = 0;

  constructor(node: StoreNode, subject: "changes" | "contents", checks: Counter) {
    this.#checks = checks;
    this.#node = node;
    this.#subject = subject;
  }

  /** Compares this member's hash with the voters', and acts on the result. */
  async judge(point: HashPoint, own: number): Promise<Verdict> {
    const { group, options } = this.#node;
    const { logger } = options.telemetry;
    const verdict = await this.#poll(point, own);
    // A member without a leader may be one of a superseded history, whose differences are no damage.
    if (options.scope.stopped || group.leader === undefined) return "undecided";
    this.#checks.add(1, { of: this.#subject, result: verdict });
    this.#disputedRounds = verdict === "disputed" ? this.#disputedRounds + 1 : 0;
    const where = point.index === undefined ? `revision ${point.revision}` : `entry ${point.index}`;
    if (verdict === "outvoted") {
      const problem = `its ${this.#subject} at ${where} differ from those of the majority`;
      options.onFatal(new DamageError({ file: "data", problem }));
    } else if (this.#disputedRounds >= disputedRoundsMax && !group.isLearner && !hasOwnAlarm(this.#node)) {
      logger.log("error", `the members' ${this.#subject} at ${where} differ, and no majority agrees`);
      await setOwnAlarm(this.#node, ACTIVATE);
    }
    return verdict;
  }

  /** Asks one voter after another, because among three the first answer usually decides. */
  async #poll(point: HashPoint, own: number): Promise<Verdict> {
    const { group, options } = this.#node;
    const { memberId, members } = group.status();
    const voters = members.filter(({ isLearner }) => !isLearner);
    const peers = voters.filter(({ id }) => id !== memberId);
    const votes = peers.length < voters.length ? [own] : [];
    for (const peer of peers) {
      if (options.scope.stopped || ["sound", "outvoted"].includes(verdictOf(own, votes, voters.length))) break;
      const hash = await group.askStateHash(peer, point).catch((error: unknown) => {
        options.telemetry.logger.log("debug", "could not get a member's hash", { cause: error });
      });
      if (hash !== undefined) votes.push(hash);
    }
    return verdictOf(own, votes, voters.length);
  }
}

function hasOwnAlarm({ state, options }: StoreNode): boolean {
  return state.alarms.some(({ alarm, memberID }) => alarm === CORRUPT && memberID === options.raft.memberId);
}

async function setOwnAlarm(node: StoreNode, action: typeof ACTIVATE | typeof DEACTIVATE): Promise<void> {
  const { raft, telemetry } = node.options;
  if (hasOwnAlarm(node) === (action === ACTIVATE)) return;
  try {
    await node.proposer.propose({ alarm: { action, alarm: CORRUPT, memberID: raft.memberId } });
    if (action === DEACTIVATE) telemetry.logger.log("warn", "disarmed CORRUPT: a majority has this member's contents");
  } catch (error) {
    telemetry.logger.log("warn", "could not change the alarm CORRUPT", { cause: error }); // the next comparison tries again
  }
}

/** A hash that cannot be read is left out. The state has reported any damage. */
function unlessUnreadable(error: unknown): void {
  if (!(error instanceof DamageError || (error instanceof AppError && error.retryable))) throw error;
}
