// Runs scenarios one after another, round by round, and gives each run a verdict. A run that missed an objective while
// other programs used the machine is repeated once, and is inconclusive if that happens again. Violations always count.
import { writeFileSync } from "node:fs";
import { cpus, loadavg } from "node:os";
import { join } from "node:path";
import { makeIgnoredDirectory } from "@keelson/adapters/ignored-directory";
import { AppError, messageOf } from "@keelson/base";
import { findProgram } from "@keelson/supervisor";
import type { Scenario } from "./contract.ts";
import { htmlReport } from "./run-page.ts";
import { jsonReport, type RunContext, textReport } from "./report.ts";
import type { RunOptions, RunResult } from "./result.ts";
import { measureStarvation, describeStarvation, type Starvation } from "./starvation.ts";
import { judge, outcomes, type Verdict } from "./verdict.ts";

export type Runner = {
  /** Starts the scenario's cluster, injects its faults and runs the checkers. */
  readonly run: (scenario: Scenario, options: RunOptions) => Promise<RunResult>;
  /** Stops the cluster that consecutive scenarios with an application share. */
  readonly stopSharedCluster?: () => Promise<void>;
};

export type Run = {
  readonly scenario: Scenario;
  readonly round: number;
  readonly verdict: Verdict;
  readonly result: RunResult | undefined;
  /** Why it is broken or was skipped. */
  readonly problem: string | undefined;
  readonly starvation: Starvation;
  /** An earlier attempt of this run was starved. */
  readonly repeated: boolean;
  readonly tookMs: number;
  /** File name of its page, without directory. */
  readonly page: string | undefined;
};

export type Job = { readonly scenario: Scenario; readonly seconds: number; readonly faults?: number | undefined };

export type CampaignOptions = {
  readonly runner: Runner;
  readonly jobs: readonly Job[];
  readonly rounds: number;
  /** The seed of the first round. Each later round adds one. */
  readonly seed: number;
  readonly portBase: number;
  readonly application?: RunOptions["application"];
  readonly reportDir: string | undefined;
  readonly repeatStarved: boolean;
  readonly stopAtFailure: boolean;
  /** A line of progress. */
  readonly say: (line: string) => void;
  /** The report of a run, as text or as one line of JSON. */
  readonly print: (run: Run, text: string, json: unknown) => void;
  readonly onStart: (stop: () => Promise<void>) => void;
};

export async function runCampaign(options: CampaignOptions): Promise<Run[]> {
  try {
    return await runRounds(options);
  } finally {
    await options.runner.stopSharedCluster?.();
  }
}

async function runRounds(options: CampaignOptions): Promise<Run[]> {
  const { jobs, rounds } = options;
  const runs: Run[] = [];
  const known = new Map<string, number>();
  const expected = (job: Job): number => known.get(job.scenario.name) ?? guessMs(job);
  const startedMs = performance.now();
  for (let round = 1; round <= rounds; round++) {
    for (const [index, job] of jobs.entries()) {
      if (jobs.length * rounds > 1) {
        const rest = jobs.slice(index).reduce((sum, next) => sum + expected(next), 0);
        const wholeRounds = (rounds - round) * jobs.reduce((sum, next) => sum + expected(next), 0);
        const place = `[${(round - 1) * jobs.length + index + 1}/${jobs.length * rounds}]`;
        options.say(
          `${place} ${minutes(performance.now() - startedMs)} so far, about ${minutes(rest + wholeRounds)} to go`,
        );
      }
      const first = await attempt(options, job, { round, repeated: false });
      const again = options.repeatStarved && first.verdict === "starved";
      if (again) options.say(`          again: ${describeStarvation(first.starvation)}`);
      const run = again ? await attempt(options, job, { round, repeated: true }) : first;
      known.set(job.scenario.name, run.tookMs);
      runs.push(run);
      if (options.stopAtFailure && outcomes[run.verdict] === "fail") return runs;
    }
  }
  return runs;
}

async function attempt(
  options: CampaignOptions,
  job: Job,
  { round, repeated }: { readonly round: number; readonly repeated: boolean },
): Promise<Run> {
  const { scenario, seconds } = job;
  const seed = options.seed + round - 1;
  const context = { seed, seconds, machine: machine(), date: new Date().toISOString(), load: loadavg()[0] ?? 0 };
  options.say(`${scenario.name}: ${scenario.fault} (seed ${seed})`);
  if (scenario.starts !== "application") await options.runner.stopSharedCluster?.();
  const fromMs = performance.now();
  const measured = measureStarvation(scenario.starts !== "machines" && scenario.starts !== "application");
  let result: RunResult | undefined;
  let problem: AppError | Error | undefined;
  try {
    requireNeeds(scenario);
    result = await options.runner.run(scenario, { ...options, seed, seconds, faults: job.faults });
  } catch (error) {
    problem = error instanceof Error ? error : new Error(messageOf(error));
  }
  const starvation = measured();
  const run: Run = {
    scenario,
    round,
    result,
    starvation,
    repeated,
    verdict: judge(result, problem, starvation),
    problem: problem?.message,
    tookMs: performance.now() - fromMs,
    page: result === undefined || options.reportDir === undefined ? undefined : reportPathOf(scenario, round),
  };
  publish(options, run, context);
  return run;
}

/** Without what it needs, a scenario would break, or would inject no fault and pass. */
function requireNeeds({ needs }: Scenario): void {
  if (needs === "root" && process.getuid?.() !== 0) throw new AppError("chaos.tool-missing", "it needs root");
  if (needs === "nats-server" && findProgram(needs) === undefined)
    throw new AppError("chaos.tool-missing", "nats-server is not installed (Debian: apt-get install nats-server)");
}

function publish(options: CampaignOptions, run: Run, context: RunContext): void {
  const { scenario, result, starvation, verdict } = run;
  if (result === undefined) {
    const what = verdict === "skipped" ? "skipped" : "the run did not come to its end";
    const text = `${outcomes[verdict].toUpperCase()}  ${scenario.name}: ${what}: ${run.problem}\n`;
    options.print(run, text, { scenario: scenario.name, passed: false, verdict, problem: run.problem, starvation });
    return;
  }
  const json = {
    ...jsonReport(result, context),
    verdict,
    repeated: run.repeated,
    starvation,
    tookMs: Math.round(run.tookMs),
  };
  options.print(run, `${textReport(result, verdict)}      ${describeStarvation(starvation)}\n`, json);
  if (options.reportDir === undefined || run.page === undefined) return;
  makeIgnoredDirectory(options.reportDir, { mode: 0o777 });
  writeFileSync(join(options.reportDir, run.page), htmlReport(result, context, verdict));
  writeFileSync(join(options.reportDir, run.page.replace(/html$/, "json")), `${JSON.stringify(json, null, 1)}\n`);
  options.say(`report: ${join(options.reportDir, run.page)}`);
}

function reportPathOf(scenario: Scenario, round: number): string {
  return round === 1 ? `${scenario.name}.html` : `${scenario.name}.round-${round}.html`;
}

/** The overhead of startup and checking on an idle machine. */
const aroundMs = {
  store: 6_000,
  cluster: 16_000,
  feed: 20_000,
  nodes: 40_000,
  failover: 60_000,
  machines: 60_000,
  application: 60_000,
} as const;

/** Before a scenario has run once. */
function guessMs({ scenario, seconds, faults }: Job): number {
  return (faults === undefined ? seconds : faults * 4) * 1_000 + aroundMs[scenario.starts];
}

export function minutes(ms: number): string {
  const seconds = Math.round(ms / 1000);
  return `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, "0")} min`;
}

export function machine(): string {
  const all = cpus();
  return `${all.length} × ${all[0]?.model.trim() ?? "unknown"}`;
}
