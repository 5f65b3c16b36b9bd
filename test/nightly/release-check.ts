// The release check: rounds of fresh seeds for each tier within a time budget, and then the commands without a seed whose code
// has changed. It passes only if all of that ran to its end and passed.
import type { LastRuns } from "./passes.ts";
import type { ReleaseTier } from "./release-plan.ts";
import { type Outcome, outcomeLine, type Verdict, worstOf } from "./run-tier.ts";
import type { NightlyTier } from "./tiers.ts";

export type Part = {
  /** Names its log. */
  readonly name: string;
  readonly commands: readonly (readonly string[])[];
  /** The time that is left of the budget, for a part that counts against it. */
  readonly budgetMs?: number;
};

export type ReleaseCheck = {
  readonly tiers: readonly ReleaseTier[];
  readonly commit: string;
  readonly seed: number;
  readonly budgetMinutes: number;
  /** Seeds that passed on this commit with this budget are not run again. */
  readonly isResumed: boolean;
  /** A commit on which the nightly workflow has passed. */
  readonly since: string | undefined;
  readonly lastRuns: LastRuns;
  readonly hasChanged: (since: string, pathspecs: readonly string[]) => boolean;
  readonly run: (tier: NightlyTier, part: Part) => Promise<Outcome>;
  readonly record: (name: string, verdict: Verdict) => void;
  readonly nowMs: () => number;
  readonly say: (line: string) => void;
};

/** The rest of the budget is for rounds that take longer than their share. */
const sharedFraction = 0.9;
/** No command uses this many seeds in a round, so no seed is run twice. */
const seedsPerRound = 1_000_000;
const roundsMax = 100;

export async function checkRelease(check: ReleaseCheck): Promise<Verdict> {
  const verdicts: Verdict[] = [];
  const runPart = async (name: string, run: () => Promise<Outcome>): Promise<void> => {
    const startedMs = check.nowMs();
    const outcome = await run();
    check.say(outcomeLine(name, outcome, check.nowMs() - startedMs));
    check.record(name, outcome.verdict);
    verdicts.push(outcome.verdict);
  };

  const endMs = check.nowMs() + check.budgetMinutes * 60_000;
  for (const planned of check.tiers.filter(({ weight }) => weight > 0)) {
    const name = `${planned.tier.name} seeds/${check.budgetMinutes}`;
    const last = check.lastRuns[name];
    if (check.isResumed && last?.commit === check.commit && last.verdict === "pass")
      check.say(`not run: ${name} has passed on this commit`);
    else await runPart(name, () => runRounds(check, planned, endMs));
  }
  for (const planned of check.tiers.filter(({ fixed }) => fixed.length > 0)) {
    const { tier, fixed } = planned;
    const { isDue, reason } = dueOf(check, planned);
    if (isDue) await runPart(tier.name, () => check.run(tier, { name: tier.name, commands: fixed }));
    else check.say(`not run: ${tier.name}, because ${reason}`);
  }
  return worstOf(verdicts);
}

/** What a check that is not resumed would run, for `--dry-run`. */
export function describeCheck(check: ReleaseCheck): readonly string[] {
  const listed = (commands: Part["commands"]): string[] => commands.map((words) => `    node ${words.join(" ")}`);
  const seeded = check.tiers.flatMap((planned) => {
    const minutes = shareMsOf(check, planned, check.budgetMinutes * 60_000) / 60_000;
    const round = listed(planned.seeded({ seed: check.seed, minutes }));
    return round.length === 0 ? [] : [`${planned.tier.name}: rounds for ${Math.round(minutes)} minutes`, ...round];
  });
  const fixed = check.tiers.flatMap((planned) => {
    if (planned.fixed.length === 0) return [];
    const { isDue, reason } = dueOf(check, planned);
    const title = `${planned.tier.name}: ${isDue ? "runs after the seeds" : "does not run"}, because ${reason}`;
    return [title, ...listed(isDue ? planned.fixed : [])];
  });
  return [...seeded, ...fixed];
}

/** The first round always starts. Another one starts if the longest so far would fit into the tier's share. */
async function runRounds(check: ReleaseCheck, planned: ReleaseTier, endMs: number): Promise<Outcome> {
  const { tier } = planned;
  const shareEndMs = check.nowMs() + shareMsOf(check, planned, endMs - check.nowMs());
  let longestMs = 0;
  for (let round = 1; ; round++) {
    const startedMs = check.nowMs();
    if (startedMs >= endMs) return { verdict: "inconclusive", summary: "not run: the budget is used up" };
    const seed = check.seed + (round - 1) * seedsPerRound;
    const commands = planned.seeded({ seed, minutes: (shareEndMs - startedMs) / 60_000 });
    const part = { name: `${tier.name}-${seed}`, commands, budgetMs: endMs - startedMs };
    const { verdict, summary } = await check.run(tier, part);
    longestMs = Math.max(longestMs, check.nowMs() - startedMs);
    if (verdict !== "pass" || round === roundsMax || check.nowMs() + longestMs > shareEndMs)
      return { verdict, summary: `round ${round}, seed ${seed}: ${summary}` };
  }
}

/** A tier gets its part of the whole budget, or less if the tiers before it took too long. */
function shareMsOf({ tiers, budgetMinutes }: ReleaseCheck, planned: ReleaseTier, leftMs: number): number {
  if (planned.weight === 0) return 0;
  const partAmong = (some: readonly ReleaseTier[]): number =>
    planned.weight / some.reduce((sum, { weight }) => sum + weight, 0);
  const later = tiers.slice(tiers.indexOf(planned));
  return sharedFraction * Math.min(budgetMinutes * 60_000 * partAmong(tiers), leftMs * partAmong(later));
}

function dueOf(check: ReleaseCheck, { tier, code }: ReleaseTier): { readonly isDue: boolean; readonly reason: string } {
  const last = check.lastRuns[tier.name];
  if (last !== undefined && last.verdict !== "pass") return { isDue: true, reason: "its last run did not pass" };
  const elsewhere = tier.needsManualSetup === true ? undefined : check.since;
  const passed = [last?.commit, elsewhere].filter((commit) => commit !== undefined);
  if (passed.length === 0) return { isDue: true, reason: "no pass is recorded" };
  const same = passed.find((commit) => !check.hasChanged(commit, code));
  if (same === undefined) return { isDue: true, reason: "its code has changed" };
  return { isDue: false, reason: `its code is that of ${same.slice(0, 8)}, where it passed` };
}
