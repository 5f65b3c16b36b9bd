// Injects disk faults into a running process with strace: durable writes fail with EIO or are slow. The store's WAL
// uses O_DSYNC, so its writes are its syncs. After `stop` the process continues normally.
import { type ChildProcess, spawn } from "node:child_process";
import { readFile } from "node:fs/promises";
import { setTimeout as sleep } from "node:timers/promises";
import { AppError } from "@keelson/base";

export type SyncFault = { readonly kind: "error" } | { readonly kind: "slow"; readonly ms: number };

const syncCalls = { keelson: "fdatasync,fsync,pwrite64", etcd: "fdatasync,fsync" } as const;
/** strace usually holds every thread after this long. */
const attachedMs = 150;
const attachChecksMax = 100;

export class SyncFaults {
  readonly #calls: string;
  #running: ChildProcess[] = [];

  constructor(program: keyof typeof syncCalls = "keelson") {
    this.#calls = syncCalls[program];
  }

  /** Resolves when the fault is in force. */
  async begin(pid: number, fault: SyncFault): Promise<void> {
    const calls = this.#calls;
    const what = fault.kind === "error" ? "error=EIO" : `delay_enter=${fault.ms * 1_000}`;
    const args = ["-f", "-q", "-p", `${pid}`, "-e", `trace=${calls}`, "-e", `inject=${calls}:${what}`];
    const child = spawn("strace", [...args, "-o", "/dev/null"], { stdio: "ignore" });
    this.#running.push(child);
    const failed = new Promise<never>((_, reject) =>
      child.once("error", (error) =>
        reject(
          new AppError("chaos.tool-missing", "strace is not installed (apt-get install strace)", { cause: error }),
        ),
      ),
    );
    for (let check = 0; check < attachChecksMax && child.exitCode === null; check++) {
      await Promise.race([sleep(attachedMs), failed]);
      const status = await readFile(`/proc/${pid}/status`, "utf8").catch(() => "");
      // strace ends with 0 when the process has ended under it, as a member does after a failed sync.
      if (status.includes(`\nTracerPid:\t${child.pid}\n`) || child.exitCode === 0) return;
    }
    throw new AppError("chaos.tool-missing", `strace cannot attach to process ${pid}: is ptrace allowed?`);
  }

  /** Lets all processes go. */
  async stop(): Promise<void> {
    const ending = this.#running.map(
      (child) =>
        new Promise<void>((resolve) => {
          if (child.exitCode !== null || child.signalCode !== null) return resolve();
          child.once("exit", () => resolve());
          child.kill("SIGTERM");
        }),
    );
    this.#running = [];
    await Promise.all(ending);
  }
}
