// Starts the operator and the scenario's commands, each in its own process group. A watchdog kills those groups and
// removes the scratch directory when this process ends, however it ends.
import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, mkdtempSync, openSync, readFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { logTailLines } from "../limits.ts";

export type Ending = { readonly isSuccess: boolean; readonly text: string };

export type Program = {
  /** Undefined if it could not be started. */
  readonly pid: number | undefined;
  readonly ending: Ending | undefined;
  /** The last lines of its log, each after a line feed. */
  readonly logTail: () => string;
  /** SIGKILL. Resolves when it has ended. */
  readonly kill: () => Promise<void>;
};

export type ProgramOptions = {
  readonly directory: string;
  readonly env: Readonly<Record<string, string | undefined>>;
  /** Its output is appended. */
  readonly logFile: string;
};

/** Each line of its input lists the groups that are running. */
const watchdogScript = `while read -r line; do groups=$line; done
for group in $groups; do kill -s KILL -- "-$group"; done
rm -rf -- "$1" || { sleep 1; rm -rf -- "$1"; }`;

export class Programs {
  readonly scratch = mkdtempSync(join(tmpdir(), "keelson-chaos-"));
  readonly #groups = new Set<number>();
  readonly #watchdog: ChildProcess = spawn("/bin/sh", ["-c", watchdogScript, "keelson-chaos-watchdog", this.scratch], {
    detached: true,
    stdio: ["pipe", "ignore", "ignore"],
  });
  readonly #watchdogEnded = once(this.#watchdog, "exit");

  constructor() {
    this.#watchdog.stdin?.on("error", () => undefined); // someone has killed it; each run still ends its programs
  }

  start([file = "", ...args]: readonly string[], { directory, env, logFile }: ProgramOptions): Program {
    const log = openSync(logFile, "a");
    const child = spawn(file, args, { cwd: directory, env, detached: true, stdio: ["ignore", log, log] });
    closeSync(log);
    const { pid } = child;
    if (pid !== undefined) this.#groups.add(pid);
    this.#tellWatchdog();
    let ending: Ending | undefined;
    const ended = new Promise<Ending>((resolve) => {
      child.once("error", (error) => resolve({ isSuccess: false, text: `could not be started: ${error.message}` }));
      child.once("exit", (code, signal) =>
        resolve({ isSuccess: code === 0, text: `ended with ${signal ?? `exit code ${code}`}` }),
      );
    }).then((how) => {
      ending = how;
      this.#killGroup(pid);
    });
    return {
      pid,
      get ending() {
        return ending;
      },
      logTail: () => tailOf(logFile),
      kill: () => {
        this.#killGroup(pid);
        return ended;
      },
    };
  }

  async close(): Promise<void> {
    this.#watchdog.stdin?.end();
    await this.#watchdogEnded;
  }

  #killGroup(pid: number | undefined): void {
    if (pid === undefined || !this.#groups.delete(pid)) return;
    try {
      process.kill(-pid, "SIGKILL");
    } catch (error) {
      // macOS answers EPERM for a group of zombies.
      if (!["ESRCH", "EPERM"].includes((error as NodeJS.ErrnoException).code ?? "")) throw error;
    }
    this.#tellWatchdog();
  }

  #tellWatchdog(): void {
    this.#watchdog.stdin?.write(`${[...this.#groups].join(" ")}\n`);
  }
}

function tailOf(logFile: string): string {
  const lines = readFileSync(logFile, "utf8")
    .split("\n")
    .filter((line) => line.trim() !== "");
  return lines
    .slice(-logTailLines)
    .map((line) => `\n  ${line}`)
    .join("");
}
