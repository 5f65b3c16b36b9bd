// The command line of `keelson chaos`: lists or runs scenarios, measures the recovery objectives, or tests the checkers, and
// writes the reports. run.ts and main.ts call it with the scenarios of a checkout and of an installed copy.
import { writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { makeIgnoredDirectory } from "@keelson/adapters/ignored-directory";
import { AppError, messageOf } from "@keelson/base";
import { parseFlags } from "@keelson/process";
import { chaosFlags, chaosHelp } from "../services/cli/src/commands/chaos-flags.ts";
import { type Job, type Run, runCampaign, type Runner } from "./campaign.ts";
import type { Scenario } from "./contract.ts";
import { objectiveJobs } from "./objectives.ts";
import { provePlanted } from "./planted/prove.ts";
import type { soak } from "./soak.ts";
import { summaryHtml, summaryJson, summaryMarkdown, summaryText } from "./summary.ts";
import { exitCodes, medianOfMin, overallOutcome } from "./verdict.ts";

export type Suite = Runner & {
  readonly scenarios: readonly Scenario[];
  /** Only a checkout has the soak. */
  readonly soak?: typeof soak;
};

async function main(argv: readonly string[], suite: Suite): Promise<number> {
  const { scenarios } = suite;
  const elsewhere = suite.soak === undefined ? ". Those that need root or a checkout are in the source repository" : "";
  const noScenario = (name: string): number => fail(`no scenario named ${name}; see: keelson chaos list${elsewhere}`);
  if (argv.some((word) => /^--?(help|h)$/.test(word))) return say(chaosHelp);
  const parsed = parseFlags(chaosFlags, { argv, env: {} });
  if (!parsed.ok) return fail(parsed.problems.join("; "));
  const { values, positional } = parsed;
  const [wanted] = positional;
  if (wanted === undefined) return say(chaosHelp);
  const unknown = positional.find((word) => !scenarios.some(({ name }) => name === word));
  if (positional.length > 1 && wanted !== "planted" && unknown !== undefined) return noScenario(unknown);
  if (wanted === "list") return say(values.json ? JSON.stringify(scenarios.map(described), null, 2) : list(scenarios));
  const isForEtcd = (word: string): boolean => scenarios.some((one) => one.name === word && runsOnEtcd(one));
  if (values.etcd !== undefined && !positional.every(isForEtcd))
    return fail(
      `--etcd needs one of: ${scenarios
        .filter(runsOnEtcd)
        .map(({ name }) => name)
        .join(", ")}`,
    );
  const onStart = (stop: () => Promise<void>): void => {
    if (abandoned) throw new AppError("chaos.abandoned", "nothing more is started");
    stopCurrent = stop;
  };
  if (wanted === "planted")
    return await provePlanted({
      portBase: values["port-base"],
      seed: values.seed,
      only: positional.slice(1),
      json: values.json,
      onStart,
    });
  if (wanted === "soak" && suite.soak !== undefined) {
    const left = await suite.soak({
      minutes: values.minutes,
      seed: values.seed,
      say: (line) => void say(line),
      onStart,
    });
    return left.length === 0 ? 0 : fail(`more than at the start: ${left.join("; ")}`);
  }
  // In an installed copy, `all` passes without root.
  const isLeftOut = ({ needs }: Scenario): boolean =>
    wanted === "all" && suite.soak === undefined && needs === "root" && process.getuid?.() !== 0;
  const offered = scenarios.filter((scenario) => !isLeftOut(scenario));
  const jobs = positional.flatMap((word) => jobsOf(word, offered, values)).map((job) => onEtcd(job, values.etcd));
  if (jobs.length === 0) return noScenario(wanted);
  const { "extra-args": extraArgs, "pod-encryption": podEncryption, "default-deny": isDefaultDeny, checkout } = values;
  const hasMachineFlags = extraArgs.length > 0 || podEncryption !== "none" || isDefaultDeny || checkout !== undefined;
  if (hasMachineFlags && jobs.some(({ scenario }) => scenario.starts !== "application"))
    return fail(
      "--extra-args, --pod-encryption, --default-deny and --checkout are only for scenarios with an application",
    );
  const runs = await runCampaign({
    runner: suite,
    application: {
      extraArgs,
      podEncryption,
      isDefaultDeny,
      checkout: checkout === undefined ? undefined : resolve(checkout),
    },
    jobs,
    rounds: values.rounds,
    seed: values.seed,
    portBase: values["port-base"],
    reportDir: values["report-dir"],
    repeatStarved: jobs.length > 1,
    stopAtFailure: values["fail-fast"],
    say: (line) => void process.stderr.write(`${line}\n`),
    print: (_run, text, json) => void process.stdout.write(values.json ? `${JSON.stringify(json)}\n` : text),
    onStart,
  });
  if (jobs.length * values.rounds > 1) conclude(runs, wanted, { json: values.json, reportDir: values["report-dir"] });
  return exitCodes[overallOutcome(runs)];
}

function jobsOf(
  wanted: string,
  scenarios: readonly Scenario[],
  { seconds, faults }: { readonly seconds: number; readonly faults: number },
): Job[] {
  if (wanted === "objectives") return objectiveJobs();
  const chosen = scenarios.filter(({ name, starts }) => [name, starts, "all"].includes(wanted));
  // However slow the machine is, a run of the default length has enough recoveries for its median.
  const usualFaults = ({ medianObjectiveMs }: Scenario): number | undefined =>
    seconds === 0 && medianObjectiveMs !== undefined ? medianOfMin : undefined;
  return chosen.map((scenario) => ({
    scenario,
    seconds: seconds === 0 ? scenario.seconds : seconds,
    faults: faults === 0 ? usualFaults(scenario) : faults,
  }));
}

/** Scenarios that set flags or change releases are Keelson's own. */
function runsOnEtcd(scenario: Scenario): boolean {
  return scenario.starts === "store" && scenario.store?.flags === undefined && scenario.store?.fromOther !== true;
}

function onEtcd(job: Job, etcd: string | undefined): Job {
  const { scenario } = job;
  if (etcd === undefined || scenario.starts !== "store") return job;
  return { ...job, scenario: { ...scenario, store: { ...scenario.store, etcd } } };
}

function conclude(
  runs: readonly Run[],
  wanted: string,
  output: { readonly json: boolean; readonly reportDir: string | undefined },
): void {
  if (output.json) process.stdout.write(`${JSON.stringify(summaryJson(runs))}\n`);
  else process.stdout.write(`\n${summaryText(runs)}${wanted === "objectives" ? `\n${summaryMarkdown(runs)}` : ""}`);
  if (output.reportDir === undefined) return;
  makeIgnoredDirectory(output.reportDir, { mode: 0o777 });
  writeFileSync(join(output.reportDir, "index.html"), summaryHtml(runs));
  writeFileSync(join(output.reportDir, "summary.json"), `${JSON.stringify(summaryJson(runs), null, 1)}\n`);
  writeFileSync(join(output.reportDir, "summary.txt"), summaryText(runs));
}

function described({ name, starts, fault, invariant, objective, objectiveMs, seconds }: Scenario): unknown {
  return { name, starts, fault, invariant, objective, objectiveMs, seconds };
}

function list(scenarios: readonly Scenario[]): string {
  return scenarios
    .map(({ name, starts, fault, invariant, objectiveMs, objective }) =>
      [
        `${name}  (${starts})`,
        `  fault      ${fault}`,
        `  invariant  ${invariant}`,
        `  objective  ${objectiveMs === undefined ? "" : `≤ ${objectiveMs} ms: `}${objective}`,
      ].join("\n"),
    )
    .join("\n");
}

function say(text: string): number {
  process.stdout.write(`${text}\n`);
  return 0;
}

function fail(problem: string): number {
  process.stderr.write(`keelson chaos: ${problem}\n`);
  return 1;
}

let abandoned = false;
/** Ends what the run in progress has started. */
let stopCurrent: () => Promise<void> = () => Promise.resolve();

/** Cleans up and exits with code 1. Errors during the cleanup are caused by it. */
function abandon(why: string): void {
  if (abandoned) return;
  abandoned = true;
  process.stderr.write(`keelson chaos: ${why}, cleaning up\n`);
  void stopCurrent().then(
    () => process.exit(1),
    (error: unknown) => {
      process.stderr.write(`keelson chaos: could not clean up: ${messageOf(error)}\n`);
      process.exit(1);
    },
  );
}

/** Runs the process's command line, and exits. */
export async function runChaosCommand(suite: Suite): Promise<void> {
  // The gRPC library uses an IP address as the TLS server name, which would warn in every run.
  process.noDeprecation = true;
  for (const signal of ["SIGINT", "SIGTERM", "SIGHUP"] as const) process.on(signal, () => abandon("interrupted"));
  process.on("uncaughtException", (error) => abandon(error.stack ?? error.message));
  process.on("unhandledRejection", (error) =>
    abandon(error instanceof Error ? (error.stack ?? error.message) : String(error)),
  );
  const code = await main(process.argv.slice(2), suite);
  // `process.exit` would drop what a full pipe has not taken yet.
  await new Promise((flushed) => process.stdout.write("", flushed));
  if (!abandoned) process.exit(code);
}
