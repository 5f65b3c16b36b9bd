// Runs the commands of one nightly part or release step, with their output in a log file, and describes the outcome in one line.
import { spawn } from "node:child_process";
import { closeSync, openSync, readFileSync, writeSync } from "node:fs";
import { stripVTControlCharacters } from "node:util";
import { repository } from "../../static/docs/documents.ts";

export type TierRun = {
  /** Default: this Node.js. */
  readonly program?: string | undefined;
  /** Its arguments, one list for each command. All run, also after one has failed. */
  readonly commands: readonly (readonly string[])[];
  /** Undefined removes a variable. */
  readonly env: Readonly<Record<string, string | undefined>>;
  readonly logFile: string;
  /** A command that takes longer is stopped and counts as failed. */
  readonly limitMs: number;
  /** Stops the running command; no further one starts. */
  readonly signal: AbortSignal;
};

export type Verdict = "pass" | "fail" | "inconclusive";

/** As those of `keelson chaos`: a command exits with 2 if it was starved of CPU, or skipped a part. */
export const exitCodes: Readonly<Record<Verdict, number>> = { pass: 0, fail: 1, inconclusive: 2 };

export type Outcome = {
  readonly verdict: Verdict;
  /** The last line of each command, or why it was stopped. */
  readonly summary: string;
};

export const notRun: Outcome = { verdict: "inconclusive", summary: "not run" };

/** Time for a command to take its clusters down after SIGTERM. */
const stopGraceMs = 60_000;
const summaryCharactersMax = 120;

export async function runTier(run: TierRun): Promise<Outcome> {
  const outcomes: Outcome[] = [];
  const log = openSync(run.logFile, "w");
  try {
    for (const args of run.commands) {
      writeSync(log, `\n$ ${run.program ?? "node"} ${args.join(" ")}\n`);
      outcomes.push(run.signal.aborted ? notRun : await runCommand(args, log, run));
    }
  } finally {
    closeSync(log);
  }
  return {
    verdict: worstOf(outcomes.map(({ verdict }) => verdict)),
    summary: outcomes.map(outcomes.length === 1 ? ({ summary }) => summary : markedSummary).join("; "),
  };
}

/** A command's last line need not say whether it passed. */
function markedSummary({ verdict, summary }: Outcome): string {
  return verdict === "pass" ? summary : `[${verdict}] ${summary}`;
}

export function worstOf(verdicts: readonly Verdict[]): Verdict {
  if (verdicts.includes("fail")) return "fail";
  return verdicts.includes("inconclusive") ? "inconclusive" : "pass";
}

export function outcomeLine(name: string, { verdict, summary }: Outcome, tookMs: number): string {
  const word = verdict === "pass" ? "ok  " : verdict.toUpperCase();
  return `${word} ${name.padEnd(22)} ${minutesOf(tookMs).padStart(5)} min  ${summary}`;
}

export function minutesOf(ms: number): string {
  return (ms / 60_000).toFixed(1);
}

async function runCommand(args: readonly string[], log: number, run: TierRun): Promise<Outcome> {
  // In a process group of its own, so that stopping it reaches what it started.
  const child = spawn(run.program ?? process.execPath, args, {
    cwd: repository,
    env: { ...process.env, ...run.env },
    stdio: ["ignore", log, log],
    detached: true,
  });
  const signalGroup = (signal: NodeJS.Signals): void => {
    try {
      if (child.pid !== undefined) process.kill(-child.pid, signal);
    } catch (error) {
      if ((error as NodeJS.ErrnoException).code !== "ESRCH") throw error;
    }
  };
  let stopped: Outcome | undefined;
  let killer: NodeJS.Timeout | undefined;
  const stop = (verdict: Verdict, summary: string): void => {
    if (stopped !== undefined) return;
    stopped = { verdict, summary };
    signalGroup("SIGTERM");
    killer = setTimeout(() => signalGroup("SIGKILL"), stopGraceMs);
  };
  const interrupt = (): void => stop("inconclusive", "interrupted");
  const limit = setTimeout(
    () => stop("fail", `stopped at its limit of ${Math.round(run.limitMs / 1_000)} s`),
    run.limitMs,
  );
  run.signal.addEventListener("abort", interrupt);
  const code = await new Promise((resolve) => child.once("exit", resolve).once("error", resolve));
  run.signal.removeEventListener("abort", interrupt);
  clearTimeout(limit);
  clearTimeout(killer);
  // What outlives the command would hold the ports of the next one.
  signalGroup("SIGKILL");
  const verdict = code === exitCodes.pass ? "pass" : code === exitCodes.inconclusive ? "inconclusive" : "fail";
  return stopped ?? { verdict, summary: lastLine(run.logFile) };
}

function lastLine(file: string): string {
  const text = readFileSync(file, "utf8").trimEnd();
  return stripVTControlCharacters(text.slice(text.lastIndexOf("\n") + 1))
    .trim()
    .slice(0, summaryCharactersMax);
}
