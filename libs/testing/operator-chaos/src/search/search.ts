// Runs the seeds, and decides what is reported. A difference has to pass these tests, the cheapest first:
//
//   1. It does not occur in further undisturbed runs.
//   2. With the fewest faults that cause it, it occurs again, and outlasts the user's patience and any retry that
//      the operator has announced.
//   3. It does not occur in an undisturbed run that waits as long.
//
// If the operator was only slow, later runs wait longer and the seed is searched again.
import { formatDuration, messageOf, must } from "@keelson/base";
import { type Difference, differencesFrom, haveInCommon } from "../compare/differences.ts";
import { learn } from "../compare/expectation.ts";
import { classOf, type Fault, type FaultClass, formatFault, stepsOf } from "../faults/fault.ts";
import { createPlan, faultsOfSeed, type Plan } from "../faults/plan.ts";
import { shrink } from "../faults/shrink.ts";
import {
  combinedSeeds,
  confirmAttemptsMax,
  controlRuns,
  seedAttemptsMax,
  suspicionMs,
  undisturbedRuns,
} from "../limits.ts";
import type { Failure, Observation, Outcome, Request, Runner, SavedFiles } from "../run/contract.ts";
import { Baseline } from "./baseline.ts";

export type SearchOptions = {
  readonly lastStep: number;
  readonly firstSeed: number;
  /** Undefined: until each single fault has had its turn, and `combinedSeeds` more. */
  readonly seeds: number | undefined;
  /** In place of seeds. */
  readonly faults: readonly Fault[] | undefined;
  readonly classes: readonly FaultClass[];
  readonly settleMs: number;
  readonly patienceMs: number;
  readonly keepsGoing: boolean;
  readonly isIgnored: (difference: Difference) => boolean;
  /** Where the files of the nth finding go, from 1. */
  readonly directoryOf: (number: number) => string;
  readonly onProgress: (text: string) => void;
  /** Called as soon as a finding is confirmed. */
  readonly onFinding?: (finding: Finding) => void;
  /** The runners throw once it is aborted. */
  readonly signal?: AbortSignal;
};

export type Finding = {
  readonly seed: number | undefined;
  readonly faults: readonly Fault[];
  readonly step: number;
  readonly differences: readonly Difference[];
  /** From the step of the first fault on. */
  readonly requests: readonly Request[];
  readonly files: SavedFiles;
};

export type SearchResult = {
  readonly findings: readonly Finding[];
  readonly seeds: number;
  readonly runs: number;
  /** How often each class had an effect in the seeds' runs. */
  readonly injected: Readonly<Partial<Record<FaultClass, number>>>;
  readonly singleFaults: { readonly known: number; readonly injected: number };
  /** What is no finding, but limits the search or deserves a look. */
  readonly notes: readonly string[];
};

type Job = { readonly seed: number | undefined; readonly faults: readonly Fault[]; readonly attempt: number };
type Suspect = { readonly job: Job; readonly injected: readonly Fault[]; readonly failure: Failure };

export class Search {
  readonly #runners: readonly [Runner, ...Runner[]];
  readonly #options: SearchOptions;
  readonly #findings: Finding[] = [];
  /** By topic, of which the first is kept. */
  readonly #notes = new Map<string, string>();
  readonly #injected: Fault[] = [];
  #baseline = new Baseline(0, []);
  #suspicionMs = suspicionMs;
  /** The user's, or more once the operator has recovered by a retry that it announced for a later time. */
  #patienceMs: number;
  #runs = 0;
  #seeds = 0;

  constructor(runners: readonly [Runner, ...Runner[]], options: SearchOptions) {
    this.#runners = runners;
    this.#options = options;
    this.#patienceMs = options.patienceMs;
  }

  /** An interruption or an error is thrown only if nothing has been found yet. Otherwise it becomes a note. */
  async perform(): Promise<SearchResult> {
    const observations = await this.#learn(this.#options.settleMs);
    const plan = createPlan(
      observations.map(({ profile }) => profile),
      this.#options.classes,
    );
    try {
      await this.#runJobs(this.#jobsOf(plan));
    } catch (error) {
      if (this.#findings.length === 0) throw error;
      const reason = this.#options.signal?.aborted === true ? "it was interrupted" : messageOf(error);
      this.#note("incomplete", `The search is incomplete: ${reason}`);
    }
    const injected = new Set(this.#injected.map(formatFault));
    const classes = [...Map.groupBy(this.#injected, classOf)].map(([name, faults]) => [name, faults.length] as const);
    const missed = (this.#options.faults ?? []).map(formatFault).filter((fault) => !injected.has(fault));
    if (missed.length > 0) this.#note("missed", `The run did not come to ${missed.join(", ")}.`);
    return {
      findings: this.#findings,
      seeds: this.#seeds,
      runs: this.#runs,
      injected: Object.fromEntries(classes),
      singleFaults: {
        known: plan.singles.length,
        injected: plan.singles.filter((one) => injected.has(formatFault(one))).length,
      },
      notes: [...this.#notes.values()],
    };
  }

  async #runJobs(queue: Job[]): Promise<void> {
    while (queue.length > 0 && this.#isWanted()) {
      for (const suspect of await this.#runUntilSuspect(queue)) {
        const { job } = suspect;
        if (!this.#isWanted() || (await this.#investigate(suspect)) !== "retry") continue;
        if (job.attempt < seedAttemptsMax) queue.unshift({ ...job, attempt: job.attempt + 1 });
        else this.#noteUnconfirmed(suspect);
      }
    }
  }

  #isWanted(): boolean {
    return this.#options.keepsGoing || this.#findings.length === 0;
  }

  async #learn(settleMs: number): Promise<readonly Observation[]> {
    const count = Math.max(undisturbedRuns, this.#runners.length);
    this.#options.onProgress(`${count} undisturbed runs`);
    const observations = await this.#observe(count, settleMs);
    this.#baseline = new Baseline(settleMs, observations);
    this.#suspicionMs = Math.max(this.#suspicionMs, 2 * settleMs);
    return observations;
  }

  async #observe(count: number, settleMs: number): Promise<readonly Observation[]> {
    const observations: Observation[] = [];
    let left = count;
    this.#runs += count;
    await this.#onEachRunner(async (runner) => {
      while (left-- > 0)
        observations.push(await runner.observe({ lastStep: this.#options.lastStep, settleMs, lastSettleMs: settleMs }));
    });
    return observations;
  }

  #jobsOf(plan: Plan): Job[] {
    const {
      faults,
      firstSeed,
      seeds = Math.max(0, plan.firstSeeds.length + 1 - firstSeed) + combinedSeeds,
    } = this.#options;
    if (faults !== undefined) return [{ seed: undefined, faults, attempt: 1 }];
    if (plan.singles.length === 0) return [];
    this.#options.onProgress(
      `${plan.singles.length} single faults in seeds 1 to ${plan.firstSeeds.length}; later seeds combine them`,
    );
    return Array.from({ length: seeds }, (_, index) => firstSeed + index).map((seed) => ({
      seed,
      faults: faultsOfSeed(plan, seed),
      attempt: 1,
    }));
  }

  async #runUntilSuspect(queue: Job[]): Promise<readonly Suspect[]> {
    const suspects: Suspect[] = [];
    const next = (): Job | undefined => (suspects.length === 0 ? queue.shift() : undefined);
    await this.#onEachRunner(async (runner) => {
      for (let job = next(); job !== undefined; job = next()) {
        const { injected, failure, abandoned } = await this.#disturb(runner, job.faults, this.#options);
        if (job.attempt === 1) this.#seeds++;
        this.#injected.push(...injected);
        this.#options.onProgress(
          `${nameOf(job)}: ${injected.length} faults, ${failure === undefined ? "no difference" : `differs after step ${failure.step}`}`,
        );
        if (abandoned !== undefined)
          this.#note("abandoned", `Some runs have no verdict. In ${nameOf(job)}, ${abandoned}`);
        if (failure !== undefined) suspects.push({ job, injected, failure });
      }
    });
    return suspects.toSorted((a, b) => (a.job.seed ?? 0) - (b.job.seed ?? 0));
  }

  async #investigate(suspect: Suspect): Promise<"retry" | "done"> {
    const { patienceMs, onProgress, directoryOf } = this.#options;
    const { job, failure } = suspect;
    const [runner] = this.#runners;
    if (this.#isKnown(failure.differences)) return "done";
    onProgress(`${nameOf(job)}: checking ${describe(failure.differences)}`);
    if (this.#remaining(failure).length > 0)
      this.#baseline.add(await this.#observe(controlRuns, this.#baseline.settleMs));
    if (this.#remaining(failure).length === 0 || suspect.injected.length === 0) return "retry";

    const faults = await this.#shrink(suspect);
    onProgress(
      `${nameOf(job)}: confirming ${faults.map(formatFault).join(",")}, with ${formatDuration(patienceMs)} of patience`,
    );
    const outcome = await this.#confirm(faults, failure);
    if (outcome === "slow") return "retry";
    if (outcome?.failure === undefined) {
      this.#noteUnconfirmed(suspect);
      return "done";
    }
    if (this.#isKnown(outcome.failure.differences)) return "done";
    const files = await runner.save(directoryOf(this.#findings.length + 1));
    const differences = await this.#withoutLateChanges(outcome.failure);
    if (differences.length === 0) return "retry";
    const first = Math.min(...faults.map((fault) => stepsOf(fault).first));
    const requests = outcome.requests.filter(({ step }) => step >= first);
    const finding = { seed: job.seed, faults, step: outcome.failure.step, differences, requests, files };
    this.#findings.push(finding);
    this.#options.onFinding?.(finding);
    return "done";
  }

  async #shrink({ injected, failure }: Suspect): Promise<readonly Fault[]> {
    const attempts = shrink(injected);
    let attempt = attempts.next();
    while (attempt.done !== true) {
      const outcome = await this.#disturb(this.#runners[0], attempt.value, { lastStep: failure.step });
      attempt = attempts.next(haveInCommon(outcome.failure?.differences ?? [], failure.differences));
    }
    return attempt.value;
  }

  async #confirm(faults: readonly Fault[], failure: Failure): Promise<Outcome | "slow" | undefined> {
    for (let attempt = 1; attempt <= confirmAttemptsMax; attempt++) {
      const outcome = await this.#disturb(this.#runners[0], faults, { lastStep: failure.step, isPatient: true });
      if (outcome.injected.length > 0 && haveInCommon(outcome.failure?.differences ?? [], failure.differences))
        return outcome;
      if (outcome.failure === undefined && outcome.longestPauseMs >= this.#suspicionMs) {
        this.#suspicionMs = withMargin(outcome.longestPauseMs);
        if (outcome.longestPauseMs >= this.#patienceMs) this.#patienceMs = this.#suspicionMs;
        const pause = formatDuration(outcome.longestPauseMs);
        this.#note(
          `slow ${pause}`,
          `The operator recovers from ${faults.map(formatFault).join(",")} only after a pause of ${pause}.`,
        );
        return "slow";
      }
    }
    return undefined;
  }

  /** The undisturbed runs may have been cut short before something that the operator does after a delay. */
  async #withoutLateChanges(failure: Failure): Promise<readonly Difference[]> {
    const { patienceMs, onProgress } = this.#options;
    const { settleMs } = this.#baseline;
    onProgress(`an undisturbed run with ${formatDuration(patienceMs)} of patience`);
    this.#runs++;
    const { snapshots, longestPauseMs } = await this.#runners[0].observe({
      lastStep: failure.step,
      settleMs,
      lastSettleMs: patienceMs,
    });
    const differences = this.#remaining(failure, snapshots.slice(-1));
    if (differences.length > 0) return differences;
    if (longestPauseMs < settleMs) this.#baseline.add(await this.#observe(controlRuns, settleMs));
    else {
      const longer = Math.min(patienceMs, withMargin(longestPauseMs));
      this.#note(
        `settle ${longer}`,
        `The operator pauses within a step. --settle=${formatDuration(longer)} saves the time to find that out.`,
      );
      await this.#learn(longer);
    }
    return [];
  }

  /** Those of its differences that all undisturbed runs so far, and the `more` of its step, still contradict. */
  #remaining({ step, differences, snapshot }: Failure, more: Observation["snapshots"] = []): readonly Difference[] {
    const { samples, words } = must(this.#baseline.expectations[step], "each step has an expectation");
    const now = differencesFrom(learn([...samples, ...more], words), snapshot);
    // Neither an unfinished step nor a replaced object shows in a single state.
    return differences.filter(
      (one) => one.object === `step ${step}` || one.field === "metadata.uid" || haveInCommon([one], now),
    );
  }

  async #disturb(
    runner: Runner,
    faults: readonly Fault[],
    { lastStep, isPatient = false }: { readonly lastStep: number; readonly isPatient?: boolean },
  ): Promise<Outcome> {
    const patienceMs = this.#patienceMs;
    this.#runs++;
    const outcome = await runner.disturb({
      faults,
      expectations: this.#baseline.expectations.slice(0, lastStep + 1),
      reactionMs: this.#baseline.reactionMs,
      patienceMs: isPatient ? patienceMs : Math.min(patienceMs, this.#suspicionMs),
      awaitsRetries: isPatient,
      isIgnored: this.#options.isIgnored,
      isKnown: (differences) => this.#isKnown(differences),
    });
    const [exit] = outcome.exits;
    if (exit !== undefined)
      this.#note("exit", `With ${outcome.injected.map(formatFault).join(",") || "no fault"}, the operator ${exit}`);
    return outcome;
  }

  #isKnown(differences: readonly Difference[]): boolean {
    const known = this.#findings.flatMap((finding) => finding.differences);
    return differences.every((one) => haveInCommon([one], known));
  }

  #noteUnconfirmed({ job, injected, failure }: Suspect): void {
    const what = describe(failure.differences);
    this.#note(
      what,
      `Not confirmed: ${what} differed after step ${failure.step} of ${nameOf(job)}, with ${injected.map(formatFault).join(",") || "no fault"}.`,
    );
  }

  #note(topic: string, text: string): void {
    if (!this.#notes.has(topic)) this.#notes.set(topic, text);
  }

  /** Rejects with the first error, and leaves the other runners to be stopped. */
  async #onEachRunner(work: (runner: Runner) => Promise<void>): Promise<void> {
    await Promise.all(this.#runners.map(work));
  }
}

function nameOf({ seed }: Job): string {
  return seed === undefined ? "the given faults" : `seed ${seed}`;
}

function describe([first, ...others]: readonly Difference[]): string {
  return `${first?.object} ${first?.field}`.trim() + (others.length === 0 ? "" : ` and ${others.length} more`);
}

function withMargin(ms: number): number {
  return Math.ceil(ms * 1.5);
}
