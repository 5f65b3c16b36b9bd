// `npm run parity -- workloads`: runs scenarios on upstream Kubernetes and on Keelson, one cluster at a time, and compares
// what they observed.
import { parseArgs } from "node:util";
import { whyNoMachine } from "../../e2e/offline-machine.ts";
import { missingPrograms } from "../upstream/cluster.ts";
import { loadScenarioFiles, readRecording, record, type Recording, type ScenarioFile } from "./catalog.ts";
import { runIsolated } from "./harness/isolation.ts";
import type { Outcome } from "./harness/run-scenarios.ts";
import type { Side } from "./scenario.ts";
import { intendedIn, judge } from "./verdict.ts";

const help = `Usage: npm run parity -- workloads [FLAGS]

Without --record or --replay, runs upstream and then Keelson, and changes no recording.

  --record      run upstream and update the recordings
  --replay      run Keelson and compare it with the recordings; with --record, after updating them
  --file A,B    only scenario files whose name starts with A or B, such as pods/probes
  --only A,B    only scenarios whose name contains A or B
  --unrecorded  only scenarios without a recording
  --quick       leave out the slow scenarios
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
  parallel: { type: "string", default: "40" },
  timeout: { type: "string", default: "180" },
  verbose: { type: "boolean", default: false },
  keep: { type: "boolean", default: false },
  help: { type: "boolean", short: "h", default: false },
} as const;

type Flags = ReturnType<typeof parseArgs<{ options: typeof options }>>["values"];
type Chosen = ReadonlyMap<string, ScenarioFile>;

/** Returns the exit code. */
export async function compareWorkloads(args: readonly string[], print = printLine): Promise<number> {
  const { values: flags } = parseArgs({ args: [...args], options });
  const runsUpstream = flags.record || !flags.replay;
  const missing = runsUpstream ? missingPrograms() : [];
  const problem = whyNoMachine() ?? (missing.length > 0 ? `needs ${missing.join(", ")} on PATH` : undefined);
  if (flags.help || problem !== undefined) {
    print(flags.help ? help : `the comparison ${problem}`);
    return flags.help ? 0 : 1;
  }
  const chosen = await choose(flags);
  const upstream = new Map<string, Recording[string] | undefined>();
  if (runsUpstream)
    await runSide("upstream", { chosen, flags, print }, ({ name, observations }) => {
      upstream.set(name, observations);
      if (flags.record) record(chosen.get(name) as ScenarioFile, name, observations);
    });
  else for (const [name, file] of chosen) upstream.set(name, readRecording(file)[name]);
  const comparable = new Map([...chosen].filter(([name]) => upstream.get(name) !== undefined));
  if (flags.record && !flags.replay) {
    print(`${comparable.size} scenarios recorded, ${chosen.size - comparable.size} failed`);
    return comparable.size === chosen.size && chosen.size > 0 ? 0 : 1;
  }
  if (!runsUpstream) for (const name of chosen.keys()) if (!comparable.has(name)) print(`not recorded: ${name}`);
  const totals = { equal: 0, known: 0, different: 0 };
  await runSide("keelson", { chosen: comparable, flags, print }, ({ name, observations: keelson }) => {
    const { kind, details } = judge({ upstream: upstream.get(name) ?? {}, keelson, intended: intendedIn(name) });
    totals[kind]++;
    if (kind === "different") print(`different: ${name}\n${indented(details.join("\n"))}`);
  });
  const { equal, known, different } = totals;
  const failed = chosen.size - equal - known - different;
  print(`${equal} scenarios equal, ${known} with known differences, ${different} different, ${failed} failed`);
  return different === 0 && failed === 0 && chosen.size > 0 ? 0 : 1;
}

async function choose(flags: Flags): Promise<Chosen> {
  const words = flags.only.split(",");
  const chosen = new Map<string, ScenarioFile>();
  for (const file of await loadScenarioFiles(flags.file.split(","))) {
    const recording = readRecording(file);
    for (const { name, slow = false } of file.scenarios) {
      if (chosen.has(name)) throw new Error(`two scenarios are named "${name}"`);
      const isLeftOut = (flags.quick && slow) || (flags.unrecorded && Object.hasOwn(recording, name));
      if (!isLeftOut && words.some((word) => name.includes(word))) chosen.set(name, file);
    }
  }
  return chosen;
}

/** Calls `completed` for each scenario that completes, and prints the others. */
async function runSide(
  side: Side,
  { chosen, flags, print }: { chosen: Chosen; flags: Flags; print: (line: string) => void },
  completed: (outcome: Outcome) => void,
): Promise<void> {
  if (chosen.size === 0) return;
  print(`== ${side}: ${chosen.size} scenarios`);
  const began = Date.now();
  const unreported = new Set(chosen.keys());
  const job = { side, files: flags.file.split(","), names: [...unreported], parallel: Number(flags.parallel) };
  await runIsolated({ ...job, timeoutSeconds: Number(flags.timeout), keep: flags.keep }, (outcome) => {
    const { name, error, seconds, observations } = outcome;
    unreported.delete(name);
    if (error !== undefined) print(`failed on ${side}: ${name}\n${indented(error)}`);
    else if (flags.verbose) print(`${seconds.toFixed(1)} s: ${name}`);
    if (flags.verbose || error !== undefined)
      for (const [key, value] of Object.entries(observations)) print(indented(`${key}: ${JSON.stringify(value)}`));
    if (error === undefined) completed(outcome);
  });
  if (unreported.size > 0) print(`the run on ${side} ended early, without: ${[...unreported].slice(0, 20).join("; ")}`);
  print(`== ${side} took ${Math.round((Date.now() - began) / 1_000)} s`);
}

function indented(text: string): string {
  return text.replaceAll(/^/gm, "    ");
}

function printLine(line: string): void {
  process.stdout.write(`${line}\n`);
}
