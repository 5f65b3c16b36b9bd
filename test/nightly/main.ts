// `npm run nightly`: runs the long tiers one after another, prints one line for each and keeps their logs. Exit code 1 when a
// tier fails, and otherwise 2 when one is inconclusive. With `--release` it runs the release check.
import { randomInt } from "node:crypto";
import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { messageOf } from "@keelson/base";
import { flagsHelp, type FlagSpec, parseFlags } from "@keelson/process";
import { repository } from "../docs/documents.ts";
import { bundledEnvironment } from "../suite/bundled-programs.ts";
import {
  cleanCommit,
  hasChanged,
  type Pass,
  readLastRuns,
  readPasses,
  recordLastRun,
  recordOutcome,
  resolveCommit,
} from "./passes.ts";
import { checkRelease, describeCheck, type Part, type ReleaseCheck } from "./release-check.ts";
import { planTier, tierPlans } from "./release-plan.ts";
import { exitCodes, type Outcome, outcomeLine, runTier, type Verdict, worstOf } from "./run-tier.ts";
import { type Budget, type NightlyTier, nightlyTiers } from "./tiers.ts";

type Settings = Budget & { readonly logs: string; readonly isResumed: boolean; readonly signal: AbortSignal };

const lastRunsFile = join(repository, ".cache/nightly/last-runs.json");
const passesFile = join(repository, ".cache/nightly/passes.json");
const seedMax = 1_000_000_000;
/** A command may take this much longer than `--minutes`. The slowest ones have a fixed amount of work. */
const overrunMinutesMax = 180;

const flags = {
  seed: { kind: "int", default: 0, min: 0, max: seedMax, help: "repeats an earlier run; 0: a fresh seed" },
  minutes: {
    kind: "int",
    default: 10,
    min: 1,
    max: 1_440,
    help: "length of each soak, fuzzing and simulation command",
  },
  logs: { kind: "string", default: undefined, help: "folder for the logs; default: a new one in .cache/nightly" },
  resume: { kind: "bool", default: false, help: "skip the tiers that have passed on this commit" },
  status: { kind: "bool", default: false, help: "run nothing, and print the commit on which each tier last passed" },
  release: { kind: "bool", default: false, help: "the release check: fresh seeds, then the tiers whose code changed" },
  budget: { kind: "int", default: 180, min: 1, max: 1_440, help: "with --release: minutes for all fresh seeds" },
  since: { kind: "string", default: undefined, help: "with --release: a commit on which the nightly workflow passed" },
  "dry-run": { kind: "bool", default: false, help: "with --release: print what would run, and why" },
} as const satisfies FlagSpec;

const help = `Usage: npm run nightly -- [TIER…] [flags]
Runs the named tiers, or all. Needs root.

${nightlyTiers.map(({ name, summary }) => `  ${name.padEnd(12)} ${summary}`).join("\n")}

${flagsHelp(flags)}`;

const say = (line: string): void => void process.stdout.write(`${line}\n`);

async function main(argv: readonly string[]): Promise<number> {
  if (argv.some((word) => /^--?(help|h)$/.test(word))) {
    say(help);
    return 0;
  }
  const parsed = parseFlags(flags, { argv, env: {} });
  if (!parsed.ok) return refuse(parsed.problems.join("; "));
  const names = parsed.positional.map((name) => name.toLowerCase());
  const unknown = names.filter((name) => !nightlyTiers.some((tier) => tier.name === name));
  if (unknown.length > 0) return refuse(`no tier is called ${unknown.join(", ")}`);
  const { release } = parsed.values;
  const misplaced = argv.find((word) =>
    (release ? /^--?(minutes|status)\b/ : /^--?(budget|since|dry-run)\b/).test(word),
  );
  if (misplaced !== undefined) return refuse(`${misplaced} ${release ? "cannot be combined with" : "needs"} --release`);
  if (release && names.length > 0) return refuse("--release takes no tier");
  const tiers = nightlyTiers.filter(({ name }) => names.length === 0 || names.includes(name));
  const passes = readPasses(passesFile);
  if (parsed.values.status) {
    for (const { name } of tiers) say(describePass(name, passes[name]));
    return 0;
  }

  const interruption = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => interruption.abort());
  const { values } = parsed;
  const settings: Settings = {
    seed: values.seed || randomInt(1, seedMax),
    minutes: values.minutes,
    logs: resolve(values.logs ?? join(".cache/nightly", new Date().toISOString().replaceAll(":", "-"))),
    isResumed: values.resume,
    signal: interruption.signal,
  };
  if (!values.release) return runNightly(tiers, settings);
  return runRelease(settings, { budgetMinutes: values.budget, since: values.since, isDryRun: values["dry-run"] });
}

async function runNightly(tiers: readonly NightlyTier[], settings: Settings): Promise<number> {
  say(`seed ${settings.seed}, logs in ${settings.logs}`);
  const passes = readPasses(passesFile);
  const verdicts: Verdict[] = [];
  for (const tier of tiers) {
    const commit = cleanCommit(repository);
    if (settings.isResumed && commit !== undefined && passes[tier.name]?.commit === commit) {
      say(describePass(tier.name, passes[tier.name]));
      verdicts.push("pass");
      continue;
    }
    const startedMs = performance.now();
    const outcome = await run(tier, { name: tier.name, commands: tier.commands(settings) }, settings);
    const tookMs = performance.now() - startedMs;
    const { verdict } = outcome;
    say(outcomeLine(tier.name, outcome, tookMs));
    verdicts.push(verdict);
    if (commit === undefined || commit !== cleanCommit(repository) || settings.signal.aborted) continue;
    const pass = { date: new Date().toISOString(), seconds: Math.round(tookMs / 1_000) };
    recordOutcome(passesFile, tier.name, commit, verdict === "pass" ? pass : undefined);
    recordLastRun(lastRunsFile, tier.name, { commit, verdict });
  }
  const count = (wanted: Verdict): number => verdicts.filter((verdict) => verdict === wanted).length;
  const inconclusive = count("inconclusive") === 0 ? "" : `, ${count("inconclusive")} inconclusive`;
  say(`${count("pass")} passed, ${count("fail")} failed${inconclusive}`);
  return exitCodes[worstOf(verdicts)];
}

async function runRelease(
  settings: Settings,
  options: Pick<ReleaseCheck, "budgetMinutes" | "since"> & { readonly isDryRun: boolean },
): Promise<number> {
  const commit = cleanCommit(repository);
  if (commit === undefined) return refuse("--release needs a git checkout without uncommitted changes");
  const since = options.since === undefined ? undefined : resolveCommit(repository, options.since);
  if (options.since !== undefined && since === undefined) return refuse(`--since: ${options.since} is no commit`);
  const check: ReleaseCheck = {
    ...settings,
    budgetMinutes: options.budgetMinutes,
    commit,
    since,
    tiers: nightlyTiers.map((tier) => planTier(tier, tierPlans[tier.name])),
    lastRuns: readLastRuns(lastRunsFile),
    hasChanged: (earlier, pathspecs) => hasChanged(repository, earlier, pathspecs),
    run: async (tier, part) => {
      const outcome = cleanCommit(repository) === commit ? await run(tier, part, settings) : undefined;
      if (outcome !== undefined && cleanCommit(repository) === commit) return outcome;
      return { verdict: "inconclusive", summary: "the checkout has changed" };
    },
    record: (name, verdict) => {
      const wasInterrupted = settings.signal.aborted && verdict === "inconclusive";
      if (!wasInterrupted) recordLastRun(lastRunsFile, name, { commit, verdict });
    },
    nowMs: () => performance.now(),
    say,
  };
  if (options.isDryRun) {
    for (const line of describeCheck(check)) say(line);
    return 0;
  }
  say(`seed ${settings.seed}, logs in ${settings.logs}`);
  const verdict = await checkRelease(check);
  say(
    `release check of ${commit.slice(0, 8)}, with ${check.budgetMinutes} minutes for seeds: ${verdict.toUpperCase()}`,
  );
  return exitCodes[verdict];
}

async function run(tier: NightlyTier, { name, ...part }: Part, { logs, minutes, signal }: Settings): Promise<Outcome> {
  try {
    mkdirSync(logs, { recursive: true });
    const bundled = tier.runsSources === true ? {} : await bundledEnvironment();
    // Every tier starts clusters of its own. With KUBECONFIG, conformance tests would run against the user's.
    const env = { ...bundled, CI: "true", KEELSON_TESTS: tier.selection ?? "", KUBECONFIG: undefined };
    const limitMs = (minutes + overrunMinutesMax) * 60_000;
    return await runTier({ ...part, logFile: join(logs, `${name}.log`), signal, env, limitMs });
  } catch (error) {
    process.stderr.write(`${messageOf(error)}\n`);
    return { verdict: "fail", summary: "could not start" };
  }
}

function describePass(tier: string, pass: Pass | undefined): string {
  if (pass === undefined) return `     ${tier.padEnd(21)} has not passed`;
  const when = `passed on ${pass.commit.slice(0, 8)}, ${pass.date.slice(0, 10)}`;
  return `ok   ${tier.padEnd(21)} ${String(pass.seconds).padStart(5)} s  ${when}`;
}

function refuse(problem: string): number {
  process.stderr.write(`nightly: ${problem}. Try: npm run nightly -- --help\n`);
  return 1;
}

process.exitCode = await main(process.argv.slice(2));
