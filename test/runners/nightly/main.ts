// `npm run nightly`: runs the parts of the long tiers one after another, prints one line for each and keeps their logs. Exit code 1
// when a part fails, and otherwise 2 when one is inconclusive.
import { randomInt } from "node:crypto";
import { resolve } from "node:path";
import { flagsHelp, type FlagSpec, parseFlags } from "@keelson/process";
import { exitCodes, outcomeLine, type Verdict, worstOf } from "./run-tier.ts";
import { describeCommands, interruption, logsFlag, newLogsFolder, runInCheckout, seedFlag } from "./settings.ts";
import { type Budget, isNamed, type NightlyPart, nightlyParts, partMinutesMax } from "./tiers.ts";

type Settings = Budget & { readonly logs: string; readonly signal: AbortSignal };

/** A command that takes this much longer than `--minutes` hangs. */
const overrunMinutesMax = 2 * partMinutesMax;

const flags = {
  seed: seedFlag,
  minutes: {
    kind: "int",
    default: 10,
    min: 1,
    max: 1_440,
    help: "length of each command of soak-load, fuzzing and simulation",
  },
  logs: logsFlag,
  "dry-run": { kind: "bool", default: false, help: "print the parts and their commands" },
} as const satisfies FlagSpec;

const help = `Usage: npm run nightly -- [TIER|PART…] [flags]
Runs the named tiers and parts, or all. A tier's name, such as machines, selects all its parts. Needs root.
With --release, this is npm run release.

  ${"part".padEnd(21)} min  runs
${nightlyParts.map(({ name, minutes, summary }) => `  ${name.padEnd(22)} ${String(minutes).padStart(2)}  ${summary}`).join("\n")}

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
  const unknown = names.filter((name) => !nightlyParts.some((part) => isNamed(part, name)));
  if (unknown.length > 0) return refuse(`no tier or part is called ${unknown.join(", ")}`);
  const parts = nightlyParts.filter((part) => names.length === 0 || names.some((name) => isNamed(part, name)));

  const { values } = parsed;
  const budget = { seed: values.seed || randomInt(1, seedFlag.max), minutes: values.minutes };
  if (values["dry-run"]) {
    for (const part of parts) say(describeCommands({ ...part, commands: part.commands(budget) }));
    return 0;
  }
  return runNightly(parts, { ...budget, logs: resolve(values.logs ?? newLogsFolder()), signal: interruption() });
}

async function runNightly(parts: readonly NightlyPart[], settings: Settings): Promise<number> {
  say(`seed ${settings.seed}, logs in ${settings.logs}`);
  const limitMs = (settings.minutes + overrunMinutesMax) * 60_000;
  const verdicts: Verdict[] = [];
  for (const part of parts) {
    const startedMs = performance.now();
    const outcome = await runInCheckout({ ...part, commands: part.commands(settings) }, { ...settings, limitMs });
    say(outcomeLine(part.name, outcome, performance.now() - startedMs));
    verdicts.push(outcome.verdict);
  }
  const count = (wanted: Verdict): number => verdicts.filter((verdict) => verdict === wanted).length;
  const inconclusive = count("inconclusive") === 0 ? "" : `, ${count("inconclusive")} inconclusive`;
  say(`${count("pass")} passed, ${count("fail")} failed${inconclusive}`);
  return exitCodes[worstOf(verdicts)];
}

function refuse(problem: string): number {
  process.stderr.write(`nightly: ${problem}. Try: npm run nightly -- --help\n`);
  return 1;
}

process.exitCode = await main(process.argv.slice(2));
