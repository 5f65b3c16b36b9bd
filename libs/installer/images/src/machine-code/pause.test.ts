// Proves that the pause program, run as process 1 of a PID namespace, reaps the orphans of others and ends at SIGTERM.
import { spawn, spawnSync, type ChildProcess } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { afterAll, expect, test } from "vitest";
import { pauseProgram } from "./pause.ts";

const folder = mkdtempSync(join(tmpdir(), "keelson-pause-"));
afterAll(() => rmSync(folder, { recursive: true, force: true }));

const mayUnshare = spawnSync("unshare", ["--pid", "--fork", "true"]).status === 0;
const hasEmulator = spawnSync("qemu-aarch64-static", ["--version"]).status === 0;

test.skipIf(!mayUnshare)("as process 1 it reaps orphans and ends at SIGTERM", async () => {
  const program = write(process.arch === "arm64" ? "arm64" : "amd64");
  const parent = spawn("unshare", ["--pid", "--fork", "--kill-child", program]);
  const pause = await until(() => childrenOf(parent.pid as number).find((pid) => isAsleep(pid, program)));

  // The shell ends at once, so that its child becomes an orphan.
  spawnSync("nsenter", ["--pid", `--target=${pause}`, "sh", "-c", "sleep 60 &"], { stdio: "ignore" });
  const [orphan] = childrenOf(pause);
  process.kill(orphan as number, "SIGKILL");
  await until(() => childrenOf(pause).length === 0 || undefined);

  process.kill(pause, "SIGTERM");
  expect(await exitOf(parent)).toEqual([0, null]);
});

test.skipIf(!hasEmulator)("the arm64 program ends at SIGTERM too", async () => {
  const emulator = spawn("qemu-aarch64-static", ["-strace", write("arm64")]);
  let trace = "";
  emulator.stderr.on("data", (text: Buffer) => (trace += text.toString()));
  await until(() => trace.includes("rt_sigtimedwait(") || undefined);
  emulator.kill("SIGTERM");
  expect(await exitOf(emulator)).toEqual([0, null]);
  expect(trace).toMatch(/rt_sigaction\(SIGCHLD,.*\n.*rt_sigprocmask\(SIG_BLOCK,/);
});

function write(machine: "amd64" | "arm64"): string {
  const path = join(folder, `pause-${machine}`);
  writeFileSync(path, pauseProgram(machine), { mode: 0o755 });
  return path;
}

function childrenOf(pid: number): number[] {
  return readFileSync(`/proc/${pid}/task/${pid}/children`, "utf8").split(" ").filter(Boolean).map(Number);
}

function isAsleep(pid: number, program: string): boolean {
  return (
    readFileSync(`/proc/${pid}/cmdline`, "utf8") === `${program}\0` &&
    /^State:\s+S/m.test(readFileSync(`/proc/${pid}/status`, "utf8"))
  );
}

async function exitOf(child: ChildProcess): Promise<unknown[]> {
  return child.exitCode === null ? once(child, "exit") : [child.exitCode, child.signalCode];
}

/** The first answer that is not undefined, asked for up to 10 s. */
async function until<T>(look: () => T | undefined): Promise<T> {
  for (let tries = 0; tries < 1000; tries++) {
    const seen = look();
    if (seen !== undefined) return seen;
    await sleep(10);
  }
  throw new Error("what was waited for never came");
}
