// `npm run nightly`: runs the long tiers one after another, prints one line for each and keeps their logs. Exit code 1 when a
// tier fails.
import { randomInt } from "node:crypto";
import { mkdirSync } from "node:fs";
import { join, resolve } from "node:path";
import { messageOf } from "@keelson/base";
import { flagsHelp, type FlagSpec, parseFlags } from "@keelson/process";
import { repository } from "../docs/documents.ts";
import { bundledEnvironment } from "../suite/bundled-programs.ts";
import { cleanCommit, type Pass, readPasses, recordOutcome } from "./passes.ts";
import { type Outcome, runTier, type TierRun } from "./run-tier.ts";
import { type Budget, type NightlyTier, nightlyTiers } from "./tiers.ts";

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
  const tiers = nightlyTiers.filter(({ name }) => names.length === 0 || names.includes(name));
  const passes = readPasses(passesFile);
  if (parsed.values.status) {
    for (const { name } of tiers) say(describePass(name, passes[name]));
    return 0;
  }

  const budget = { seed: parsed.values.seed || randomInt(1, seedMax), minutes: parsed.values.minutes };
  const logs = resolve(parsed.values.logs ?? join(".cache/nightly", new Date().toISOString().replaceAll(":", "-")));
  mkdirSync(logs, { recursive: true });
  const interruption = new AbortController();
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => interruption.abort());

  say(`seed ${budget.seed}, logs in ${logs}`);
  let failed = 0;
  for (const tier of tiers) {
    const commit = cleanCommit(repository);
    if (parsed.values.resume && commit !== undefined && passes[tier.name]?.commit === commit) {
      say(describePass(tier.name, passes[tier.name]));
      continue;
    }
    const startedMs = performance.now();
    const place = { logFile: join(logs, `${tier.name}.log`), signal: interruption.signal };
    const { passed, summary } = await run(tier, budget, place);
    const seconds = Math.round((performance.now() - startedMs) / 1_000);
    say(`${passed ? "ok  " : "FAIL"} ${tier.name.padEnd(12)} ${String(seconds).padStart(5)} s  ${summary}`);
    if (!passed) failed++;
    if (commit === undefined || commit !== cleanCommit(repository) || interruption.signal.aborted) continue;
    recordOutcome(passesFile, tier.name, commit, passed ? { date: new Date().toISOString(), seconds } : undefined);
  }
  say(`${tiers.length - failed} passed, ${failed} failed`);
  return failed === 0 ? 0 : 1;
}

async function run(tier: NightlyTier, budget: Budget, place: Pick<TierRun, "logFile" | "signal">): Promise<Outcome> {
  try {
    const bundled = tier.runsSources === true ? {} : await bundledEnvironment();
    // Every tier starts clusters of its own. With KUBECONFIG, conformance tests would run against the user's.
    const env = { ...bundled, CI: "true", KEELSON_TESTS: tier.selection ?? "", KUBECONFIG: undefined };
    const limitMs = (budget.minutes + overrunMinutesMax) * 60_000;
    return await runTier({ ...place, commands: tier.commands(budget), env, limitMs });
  } catch (error) {
    process.stderr.write(`${messageOf(error)}\n`);
    return { passed: false, summary: "could not start" };
  }
}

function describePass(tier: string, pass: Pass | undefined): string {
  if (pass === undefined) return `     ${tier.padEnd(12)} has not passed`;
  const when = `passed on ${pass.commit.slice(0, 8)}, ${pass.date.slice(0, 10)}`;
  return `ok   ${tier.padEnd(12)} ${String(pass.seconds).padStart(5)} s  ${when}`;
}

function refuse(problem: string): number {
  process.stderr.write(`nightly: ${problem}. Try: npm run nightly -- --help\n`);
  return 1;
}

process.exitCode = await main(process.argv.slice(2));
