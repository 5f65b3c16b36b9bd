// `npm run parity -- workloads`: runs scenarios on upstream Kubernetes and on Keelson, one cluster at a time, and compares
// what they observed.
import { parseArgs } from "node:util";
import { whyNoMachine } from "../../e2e/offline-machine.ts";
import { missingPrograms } from "../upstream/cluster.ts";
import { loadScenarioFiles, readRecording, record, type Recording, type ScenarioFile } from "./catalog.ts";
import { type Job, runIsolated } from "./harness/isolation.ts";
import type { Outcome } from "./harness/run-scenarios.ts";
import type { Side } from "./scenario.ts";
import { intendedIn, judge, type Verdict } from "./verdict.ts";

const help = `Usage: npm run parity -- workloads [FLAGS]

Without --record or --replay, runs upstream and then Keelson, and changes no recording.

  --record      run upstream and update the recordings
  --replay      run Keelson and compare it with the recordings; with --record, after updating them
  --file A,B    only scenario files whose name starts with A or B, such as pods/probes
  --only A,B    only scenarios whose name contains A or B
  --unrecorded  only scenarios without a recording
  --quick       leave out the slow scenarios
  --every N     only the first scenario of each file, and every Nth after it
  --parallel N  scenarios at a time (default 40)
  --timeout N   seconds for a scenario that sets no limit of its own (default 180)
  --verbose     print every scenario with its duration and observations
  --keep        keep the clusters' directories, with their logs
`;

const options = {
  record: { type: "boolean", default: false },
  replay: { type: "boolean", default: false },
  file: { type: "string", default: "" },
  only: { type: "string", default: "" },
  unrecorded: { type: "boolean", default: false },
  quick: { type: "boolean", default: false },
  every: { type: "string", default: "1" },
  parallel: { type: "string", default: "40" },
  timeout: { type: "string", default: "180" },
  verbose: { type: "boolean", default: false },
  keep: { type: "boolean", default: false },
  help: { type: "boolean", short: "h", default: false },
} as const;

type Flags = ReturnType<typeof parseArgs<{ options: typeof options }>>["values"];
type Chosen = ReadonlyMap<string, ScenarioFile>;
type Run = { readonly chosen: Chosen; readonly flags: Flags; readonly print: (line: string) => void };

/** Returns the exit code. */
export async function compareWorkloads(args: readonly string[], print = printLine): Promise<number> {
  const { values: flags } = parseArgs({ args: [...args], options });
  for (const name of ["every", "parallel", "timeout"] as const) {
    if (/^[1-9]\d*$/.test(flags[name])) continue;
    print(`--${name} must be a positive integer`);
    return 1;
  }
  const runsUpstream = flags.record || !flags.replay;
  const missing = runsUpstream ? missingPrograms() : [];
  const problem = whyNoMachine() ?? (missing.length > 0 ? `needs ${missing.join(", ")} on PATH` : undefined);
  if (flags.help || problem !== undefined) {
    print(flags.help ? help : `the comparison ${problem}`);
    return flags.help ? 0 : 1;
  }
  const chosen = await choose(flags);
  const run = { chosen, flags, print };
  if (flags.record && !flags.replay) {
    const recorded = (await observeUpstream(run)).size;
    print(`${recorded} scenarios recorded, ${chosen.size - recorded} failed`);
    return recorded === chosen.size && chosen.size > 0 ? 0 : 1;
  }
  const verdicts = await compare(run);
  const count = (kind: Verdict["kind"]): number => [...verdicts.values()].filter((one) => one === kind).length;
  const [different, failed] = [count("different"), chosen.size - verdicts.size];
  print(
    `${count("equal")} scenarios equal, ${count("known")} with known differences, ${different} different, ${failed} failed`,
  );
  return different === 0 && failed === 0 && chosen.size > 0 ? 0 : 1;
}

/** Scenarios that fail on either side have no verdict. */
async function compare(run: Run): Promise<Map<string, Verdict["kind"]>> {
  const { chosen, flags, print } = run;
  const upstream = flags.record || !flags.replay ? await observeUpstream(run) : readRecordings(run);
  const verdicts = new Map<string, Verdict["kind"]>();
  const comparable = new Map([...chosen].filter(([name]) => upstream.has(name)));
  await runSide("keelson", { ...run, chosen: comparable }, ({ name, observations: keelson }) => {
    const { kind, details } = judge({ upstream: upstream.get(name) ?? {}, keelson, intended: intendedIn(name) });
    verdicts.set(name, kind);
    if (kind === "different") print(`different: ${name}\n${indented(details.join("\n"))}`);
  });
  return verdicts;
}

async function observeUpstream(run: Run): Promise<ReadonlyMap<string, Recording[string]>> {
  const upstream = new Map<string, Recording[string]>();
  await runSide("upstream", run, ({ name, observations }) => {
    upstream.set(name, observations);
    if (run.flags.record) record(run.chosen.get(name) as ScenarioFile, name, observations);
  });
  return upstream;
}

function readRecordings({ chosen, print }: Run): ReadonlyMap<string, Recording[string]> {
  const upstream = new Map<string, Recording[string]>();
  for (const [name, file] of chosen) {
    const observations = readRecording(file)[name];
    if (observations === undefined) print(`not recorded: ${name}`);
    else upstream.set(name, observations);
  }
  return upstream;
}

async function choose(flags: Flags): Promise<Chosen> {
  const words = flags.only.split(",");
  const chosen = new Map<string, ScenarioFile>();
  for (const file of await loadScenarioFiles(flags.file.split(","))) {
    const recording = readRecording(file);
    for (const [index, { name, slow = false }] of file.scenarios.entries()) {
      if (index % Number(flags.every) !== 0) continue;
      if (chosen.has(name)) throw new Error(`two scenarios are named "${name}"`);
      const isLeftOut = (flags.quick && slow) || (flags.unrecorded && Object.hasOwn(recording, name));
      if (!isLeftOut && words.some((word) => name.includes(word))) chosen.set(name, file);
    }
  }
  return chosen;
}

/** Calls `completed` for each scenario that completes, and prints the others. */
async function runSide(side: Side, run: Run, completed: (outcome: Outcome) => void): Promise<void> {
  const byCluster = Map.groupBy(
    run.chosen,
    ([name, file]) => file.scenarios.find((one) => one.name === name)?.dualStack,
  );
  for (const [dualStack, own] of byCluster)
    await runOnCluster({ side, dualStack }, { ...run, chosen: new Map(own) }, completed);
}

async function runOnCluster(
  { side, dualStack }: Pick<Job, "dualStack" | "side">,
  { chosen, flags, print }: Run,
  completed: (outcome: Outcome) => void,
): Promise<void> {
  print(`== ${side}${dualStack === undefined ? "" : `, dual-stack with ${dualStack} first`}: ${chosen.size} scenarios`);
  const began = Date.now();
  const unreported = new Set(chosen.keys());
  const job = { side, files: flags.file.split(","), names: [...unreported], parallel: Number(flags.parallel) };
  const request = { ...job, dualStack, timeoutSeconds: Number(flags.timeout), keep: flags.keep };
  const errorTail = await runIsolated(request, (outcome) => {
    const { name, error, seconds, observations } = outcome;
    unreported.delete(name);
    if (error !== undefined) print(`failed on ${side}: ${name}\n${indented(error)}`);
    else if (flags.verbose) print(`${seconds.toFixed(1)} s: ${name}`);
    if (flags.verbose || error !== undefined)
      for (const [key, value] of Object.entries(observations)) print(indented(`${key}: ${JSON.stringify(value)}`));
    if (error === undefined) completed(outcome);
  });
  if (unreported.size > 0) {
    print(`the run on ${side} ended early:\n${indented(errorTail)}`);
    print(`not completed: ${[...unreported].slice(0, 20).join("; ")}`);
  }
  print(`== ${side} took ${Math.round((Date.now() - began) / 1_000)} s`);
}

function indented(text: string): string {
  return text.replaceAll(/^/gm, "    ");
}

function printLine(line: string): void {
  process.stdout.write(`${line}\n`);
}
