// Where process output goes: to the systemd journal, with one tag per process, if the supervisor's own output does;
// otherwise to one file per process. Both keep working if the supervisor is killed.
import { type ChildProcess, execFile, spawn } from "node:child_process";
import { closeSync, existsSync, fstatSync, mkdirSync, openSync, readSync } from "node:fs";
import { dirname } from "node:path";
import { promisify } from "node:util";
import { journalVariable, stderrIsJournal } from "@keelson/adapters/node";
import { messageOf } from "@keelson/base";
import type { CommandLine, ProcessSpec, ProcessState } from "../process-spec.ts";
import { findProgram } from "../program-path.ts";

const run = promisify(execFile);
const logTailBytesMax = 4_096;
const journalLimitMs = 5_000;

/** Connects a program's output to the journal, then executes it. */
const journalWriter =
  stderrIsJournal(process.env) && existsSync("/run/systemd/journal/stdout") ? findProgram("systemd-cat") : undefined;

/** For `journalctl -t`; undefined where output goes to files. */
export function journalTagOf({ name }: Pick<ProcessSpec, "name">): string | undefined {
  return journalWriter === undefined ? undefined : `keelson-${name}`;
}

/** Where its log is, for messages. */
export function logPlace({ logFile, journalTag }: Pick<ProcessState, "logFile" | "journalTag">): string {
  return journalTag === undefined ? `log ${logFile}` : `journalctl -t ${journalTag}`;
}

/** Starts a command that belongs to a process. */
export function spawnLogged(spec: ProcessSpec, { command, args }: CommandLine, detached = false): ChildProcess {
  const options = { env: { ...process.env, ...spec.env }, detached };
  const tag = journalTagOf(spec);
  if (journalWriter !== undefined && tag !== undefined)
    return spawn(journalWriter, [`--identifier=${tag}`, command, ...args], {
      detached,
      env: { ...options.env, [journalVariable]: "1" },
      stdio: ["ignore", "inherit", "inherit"],
    });
  const log = openLog(spec.logFile);
  try {
    return spawn(command, args, { ...options, stdio: ["ignore", log, log] });
  } finally {
    if (log !== "ignore") closeSync(log);
  }
}

/** On a full or read-only disk, a process runs without its log. */
function openLog(logFile: string): number | "ignore" {
  try {
    mkdirSync(dirname(logFile), { recursive: true, mode: 0o700 });
    return openSync(logFile, "a", 0o600);
  } catch (error) {
    process.stderr.write(`cannot open ${logFile}: ${messageOf(error)}\n`);
    return "ignore";
  }
}

/** The fatal error of one of our programs, if that is the last line of its log. */
export async function fatalMessage({ logFile }: ProcessSpec, pid: number | undefined): Promise<string> {
  const text = journalWriter === undefined ? tailOf(logFile) : await lastInJournal(pid);
  return /^keelson-[a-z-]+(: .*)$/.exec(text.trimEnd().split("\n").at(-1) ?? "")?.[1] ?? "";
}

function tailOf(logFile: string): string {
  if (!existsSync(logFile)) return "";
  const file = openSync(logFile, "r");
  const { size } = fstatSync(file);
  const end = Buffer.alloc(Math.min(size, logTailBytesMax));
  readSync(file, end, 0, end.length, size - end.length);
  closeSync(file);
  return end.toString("utf8");
}

async function lastInJournal(pid: number | undefined): Promise<string> {
  try {
    // Its output may not have been written yet.
    await run("journalctl", ["--sync"], { timeout: journalLimitMs });
    const words = ["--quiet", "--output=cat", "--lines=1", `_PID=${pid}`];
    return (await run("journalctl", words, { timeout: journalLimitMs })).stdout;
  } catch {
    return ""; // the message points to the journal anyway
  }
}
