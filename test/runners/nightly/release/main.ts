// `npm run release`: the release check. Exit code 1 when a step fails, and otherwise 2 when one is inconclusive.
import { randomInt } from "node:crypto";
import { existsSync, mkdirSync, readFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { writeWhole } from "@keelson/adapters/whole-file";
import { productVersion } from "@keelson/base";
import { flagsHelp, type FlagSpec, parseFlags } from "@keelson/process";
import { repository } from "../../../static/docs/documents.ts";
import { exitCodes, minutesOf } from "../run-tier.ts";
import { describeCommands, interruption, logsFlag, newLogsFolder, runInCheckout, seedFlag } from "../settings.ts";
import { checkRelease, type PassedSteps } from "./check.ts";
import { cleanCommit } from "./clean-commit.ts";
import { releaseSteps } from "./steps.ts";

const passedFile = join(repository, ".cache/nightly/release.json");
/** A command that takes longer hangs. */
const commandMinutesMax = 60;

const flags = {
  seed: seedFlag,
  logs: logsFlag,
  resume: {
    kind: "bool",
    default: false,
    help: "run the steps that the last check did not pass, and after a fix also CI",
  },
  "dry-run": { kind: "bool", default: false, help: "print the steps and their commands" },
} as const satisfies FlagSpec;

const say = (line: string): void => void process.stdout.write(`${line}\n`);

async function main(argv: readonly string[]): Promise<number> {
  if (argv.some((word) => /^--?(help|h)$/.test(word))) {
    say(`Usage: npm run release -- [flags]\nRuns the release check. Needs root.\n\n${flagsHelp(flags)}`);
    return 0;
  }
  const parsed = parseFlags(flags, { argv, env: {} });
  if (!parsed.ok) return refuse(parsed.problems.join("; "));
  if (parsed.positional.length > 0) return refuse(`unexpected argument: ${parsed.positional.join(" ")}`);
  const { values } = parsed;
  const seed = values.seed || randomInt(1, seedFlag.max);
  const logs = resolve(values.logs ?? newLogsFolder());
  const steps = releaseSteps(productVersion).map((step) => ({
    ...step,
    commands: step.commands({ seed, scratch: logs }),
  }));
  if (values["dry-run"]) {
    for (const step of steps) say(describeCommands(step));
    return 0;
  }
  const commit = cleanCommit(repository);
  if (commit === undefined) return refuse("the check needs a git checkout without uncommitted changes");

  say(`seed ${seed}, logs in ${logs}`);
  const startedMs = performance.now();
  const settings = { logs, signal: interruption(), limitMs: commandMinutesMax * 60_000 };
  mkdirSync(join(passedFile, ".."), { recursive: true });
  const verdict = await checkRelease({
    steps,
    commit,
    passedBefore: values.resume ? readPassedSteps() : {},
    run: async (step) => {
      const outcome = cleanCommit(repository) === commit ? await runInCheckout(step, settings) : undefined;
      if (outcome !== undefined && cleanCommit(repository) === commit) return outcome;
      return { verdict: "inconclusive", summary: "the checkout has changed" };
    },
    save: (passed) => writeWhole(passedFile, `${JSON.stringify({ version: productVersion, passed }, undefined, 2)}\n`),
    nowMs: () => performance.now(),
    say,
  });
  if (verdict !== "pass") say("To repeat what did not pass: npm run release -- --resume");
  const took = minutesOf(performance.now() - startedMs);
  say(`release check of ${commit.slice(0, 8)}, in ${took} minutes: ${verdict.toUpperCase()}`);
  return exitCodes[verdict];
}

/** The check of another version is not resumed. */
function readPassedSteps(): PassedSteps {
  if (!existsSync(passedFile)) return {};
  const { version, passed } = JSON.parse(readFileSync(passedFile, "utf8")) as { version: string; passed: PassedSteps };
  return version === productVersion ? passed : {};
}

function refuse(problem: string): number {
  process.stderr.write(`release: ${problem}. Try: npm run release -- --help\n`);
  return 1;
}

process.exitCode = await main(process.argv.slice(2));
