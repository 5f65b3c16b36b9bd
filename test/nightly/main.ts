// `npm run nightly`: runs the long tiers one after another, prints one line for each and keeps their logs. Exit code 1 when a
// tier fails, and otherwise 2 when one is inconclusive.
import { randomInt } from "node:crypto";
import { join, resolve } from "node:path";
import { flagsHelp, type FlagSpec, parseFlags } from "@keelson/process";
import { repository } from "../docs/documents.ts";
import { cleanCommit, type Pass, readPasses, recordOutcome } from "./passes.ts";
import { exitCodes, minutesOf, outcomeLine, type Verdict, worstOf } from "./run-tier.ts";
import { interruption, logsFlag, newLogsFolder, runInCheckout, seedFlag } from "./settings.ts";
import { type Budget, type NightlyTier, nightlyTiers } from "./tiers.ts";

type Settings = Budget & { readonly logs: string; readonly isResumed: boolean; readonly signal: AbortSignal };

const passesFile = join(repository, ".cache/nightly/passes.json");
/** A command may take this much longer than `--minutes`. The slowest ones have a fixed amount of work. */
const overrunMinutesMax = 180;

const flags = {
  seed: seedFlag,
  minutes: {
    kind: "int",
    default: 10,
    min: 1,
    max: 1_440,
    help: "length of each soak, fuzzing and simulation command",
  },
  logs: logsFlag,
  resume: { kind: "bool", default: false, help: "skip the tiers that have passed on this commit" },
  status: { kind: "bool", default: false, help: "run nothing, and print the commit on which each tier last passed" },
} as const satisfies FlagSpec;

const help = `Usage: npm run nightly -- [TIER…] [flags]
Runs the named tiers, or all. Needs root. With --release, this is npm run release.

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

  const { values } = parsed;
  const settings: Settings = {
    seed: values.seed || randomInt(1, seedFlag.max),
    minutes: values.minutes,
    logs: resolve(values.logs ?? newLogsFolder()),
    isResumed: values.resume,
    signal: interruption(),
  };
  return runNightly(tiers, settings);
}

async function runNightly(tiers: readonly NightlyTier[], settings: Settings): Promise<number> {
  say(`seed ${settings.seed}, logs in ${settings.logs}`);
  const passes = readPasses(passesFile);
  const limitMs = (settings.minutes + overrunMinutesMax) * 60_000;
  const verdicts: Verdict[] = [];
  for (const tier of tiers) {
    const commit = cleanCommit(repository);
    if (settings.isResumed && commit !== undefined && passes[tier.name]?.commit === commit) {
      say(describePass(tier.name, passes[tier.name]));
      verdicts.push("pass");
      continue;
    }
    const startedMs = performance.now();
    const outcome = await runInCheckout({ ...tier, commands: tier.commands(settings) }, { ...settings, limitMs });
    const tookMs = performance.now() - startedMs;
    const { verdict } = outcome;
    say(outcomeLine(tier.name, outcome, tookMs));
    verdicts.push(verdict);
    if (commit === undefined || commit !== cleanCommit(repository) || settings.signal.aborted) continue;
    const pass = { date: new Date().toISOString(), seconds: Math.round(tookMs / 1_000) };
    recordOutcome(passesFile, tier.name, commit, verdict === "pass" ? pass : undefined);
  }
  const count = (wanted: Verdict): number => verdicts.filter((verdict) => verdict === wanted).length;
  const inconclusive = count("inconclusive") === 0 ? "" : `, ${count("inconclusive")} inconclusive`;
  say(`${count("pass")} passed, ${count("fail")} failed${inconclusive}`);
  return exitCodes[worstOf(verdicts)];
}

function describePass(tier: string, pass: Pass | undefined): string {
  if (pass === undefined) return `     ${tier.padEnd(21)} has not passed`;
  const when = `passed on ${pass.commit.slice(0, 8)}, ${pass.date.slice(0, 10)}`;
  return `ok   ${tier.padEnd(21)} ${minutesOf(pass.seconds * 1_000).padStart(5)} min  ${when}`;
}

function refuse(problem: string): number {
  process.stderr.write(`nightly: ${problem}. Try: npm run nightly -- --help\n`);
  return 1;
}

process.exitCode = await main(process.argv.slice(2));
