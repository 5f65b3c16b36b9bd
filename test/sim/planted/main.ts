// `npm run sim -- planted [NAME…]`: plants each bug in turn, in a process of its own, and runs seeds until one of them
// finds it; then runs that seed without the bug, which must pass. Prints the table of the README; exit code 1 when a bug
// was not found within the budget. With `--pin`, a seed that differs from the bug's own is written into its definition.
import { execFile } from "node:child_process";
import { join } from "node:path";
import { parseArgs } from "node:util";
import { plantedBugs } from "./bugs.ts";
import { pinSeed } from "./pin-seed.ts";
import { historyJudges, type PlantedBug } from "./planted-bug.ts";

/** Exit code of a hunt that used up its time. */
const outOfTime = 3;
/** A hunt that takes this many times its processor time in real time is ended. */
const patience = 20;
/** Processor seconds for one seed without the bug. */
const controlSeconds = 60;
const outputBytesMax = 64 * 1024 * 1024;
const say = (line: string): void => void process.stdout.write(`${line}\n`);

if (process.env["SIM_PLANTED_BUG"] === undefined) await huntAll();
else {
  // The process with the bug: the loader first, then the simulator as it always is.
  const { plantedBug } = await import("./loader.ts");
  process.on("exit", () => say(`cpu: ${cpuSeconds().toFixed(1)}`));
  // Time of the processor: a busy machine finds as much as an idle one.
  const budget = Number(process.env["SIM_CPU_SECONDS"]);
  setInterval(() => cpuSeconds() > budget && process.exit(outOfTime), 1_000).unref();
  await import(mainOf(plantedBug));
}

function mainOf(bug: PlantedBug): string {
  if (isOfHistory(bug)) return `../../judges/history/${bug.finder}/main.ts`;
  return isOfModel(bug) ? `../${bug.finder}/main.ts` : "../main.ts";
}

function isOfHistory({ finder }: PlantedBug): boolean {
  return historyJudges.some((judge) => judge === finder);
}

function worldOf({ finder = "store" }: PlantedBug): string {
  return finder === "raft" || finder === "wal" ? "store" : finder;
}

function isOfModel({ finder }: PlantedBug): boolean {
  return finder === "raft" || finder === "wal" || finder === "lifecycle";
}

function cpuSeconds(): number {
  const { user, system } = process.cpuUsage();
  return (user + system) / 1e6;
}

async function huntAll(): Promise<void> {
  const { values, positionals } = parseArgs({
    allowPositionals: true,
    options: {
      seeds: { type: "string", default: "200" },
      seconds: { type: "string" },
      world: { type: "string", default: "store" },
      workers: { type: "string", default: "1" },
      pin: { type: "boolean", default: false },
    },
  });
  const ofCluster = values.world === "cluster";
  const ofWorld = plantedBugs.filter((bug) => worldOf(bug) === values.world);
  const worlds = [...new Set(plantedBugs.map(worldOf))].join(", ");
  if (ofWorld.length === 0) throw new Error(`there is no world "${values.world}": ${worlds}`);
  const bugs = positionals.length === 0 ? ofWorld : positionals.map(bugOf);
  const startedMs = performance.now();
  say("| bug | what | found by | seed | seeds | CPU s |");
  say("|---|---|---|---|---|---|");
  const budget = { seeds: Number(values.seeds), seconds: Number(values.seconds ?? (ofCluster ? 200 : 60)) };
  const queue = bugs.values();
  const missed: PlantedBug[] = [];
  const worker = async (): Promise<void> => {
    for (const bug of queue) {
      const seed = await hunt(bug, budget);
      if (seed === undefined) missed.push(bug);
      else if (values.pin && seed !== (bug.seed ?? 1)) pinSeed(bug.name, seed);
    }
  };
  await Promise.all(Array.from({ length: Number(values.workers) }, worker));
  const seconds = ((performance.now() - startedMs) / 1000).toFixed(0);
  const names = missed.length === 0 ? "" : `; not found: ${missed.map(({ name }) => name).join(", ")}`;
  say(`${bugs.length - missed.length} of ${bugs.length} planted bugs found in ${seconds} s${names}`);
  process.exitCode = missed.length === 0 ? 0 : 1;
}

function bugOf(name: string): PlantedBug {
  const bug = plantedBugs.find((candidate) => candidate.name === name);
  if (bug === undefined) throw new Error(`there is no planted bug "${name}"`);
  return bug;
}

type Budget = { readonly seeds: number; readonly seconds: number };

/** The seed that found it in time, and passes without it. The seed that found it the last time comes first. */
async function hunt(bug: PlantedBug, budget: Budget): Promise<number | undefined> {
  let seeds = 0;
  let cpu = 0;
  const left = (): number => budget.seconds - cpu;
  let found: Finding | undefined;
  let why = "not found";
  const tries = [...(bug.seed === undefined ? [] : [{ seed: bug.seed, seeds: 1 }]), { seed: 1, seeds: budget.seeds }];
  for (const range of tries) {
    if (found !== undefined || left() < 1) continue;
    const run = await runWith(bug, range, left());
    seeds += run.seeds;
    cpu += run.cpuSeconds;
    found = run.finding;
    why = run.why;
  }
  const took = cpu.toFixed(0);
  const control =
    found === undefined ? undefined : await runWith(bug, { seed: found.seed, seeds: 1 }, controlSeconds, true);
  if (control !== undefined && (control.finding !== undefined || control.seeds !== 1)) {
    why = `seed ${found?.seed} fails without it, too: ${control.finding?.violation ?? control.why}`;
    found = undefined;
  }
  const finder = isOfModel(bug) ? `${bug.finder} model: ` : "";
  const words = found === undefined ? `**${why}**` : `${finder}${found.violation}`;
  const cell = words.slice(0, 120).replaceAll("|", "/").trim();
  say(`| \`${bug.name}\` | ${bug.what} | ${cell} | ${found?.seed ?? ""} | ${seeds} | ${took} |`);
  return found?.seed;
}

type Finding = { readonly seed: number; readonly violation: string };

type Run = {
  readonly seeds: number;
  readonly cpuSeconds: number;
  readonly finding: Finding | undefined;
  readonly why: string;
};

function runWith(
  bug: PlantedBug,
  range: { readonly seed: number; readonly seeds: number },
  seconds: number,
  control = false,
): Promise<Run> {
  const seedArgs = ["--seed", String(range.seed), "--seeds", String(range.seeds), "--once", "--first"];
  const world = ["cluster", "ledger", "failover"].includes(worldOf(bug)) ? ["--world", worldOf(bug)] : [];
  const narrow = ["--options", JSON.stringify(bug.narrow ?? {})];
  const args = [join(import.meta.dirname, "main.ts"), ...seedArgs, ...world, ...narrow];
  const env = {
    ...process.env,
    SIM_PLANTED_BUG: bug.name,
    SIM_CPU_SECONDS: String(seconds),
    ...(control ? { SIM_PLANTED_CONTROL: "1" } : {}),
  };
  const how = {
    env,
    timeout: Math.ceil(seconds * 1000 * patience),
    killSignal: "SIGKILL",
    maxBuffer: outputBytesMax,
  } as const;
  return new Promise((resolve) => {
    execFile(process.execPath, args, how, (error, stdout, stderr) => {
      const seeds = stdout.split("\n").filter((line) => line.startsWith("seed "));
      const violation = /^violation: (.*)$/m.exec(stdout)?.[1];
      const seed = Number(/^seed (\d+):/.exec(seeds.at(-1) ?? "")?.[1]);
      const problem = stderr.split("\n").find((line) => line.includes("Error"));
      resolve({
        seeds: seeds.length,
        cpuSeconds: Number(/^cpu: (.*)$/m.exec(stdout)?.[1] ?? 0),
        finding: violation === undefined ? undefined : { seed, violation },
        why: error?.killed === true || error?.code === outOfTime ? "out of time" : (problem ?? "not found"),
      });
    });
  });
}
