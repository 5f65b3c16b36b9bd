// Proves that a service that fails ends with code 1, runs no exit handler, and does not wait for I/O that hangs.
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";

function runFailingService(failure: string) {
  const folder = mkdtempSync(join(tmpdir(), "keelson-run-main-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  // Nobody writes to this FIFO, so the thread that opens it never returns.
  execFileSync("mkfifo", [join(folder, "fifo")]);
  const program = `
    import { open } from "node:fs/promises";
    import { runMain } from ${JSON.stringify(import.meta.resolve("./run-main.ts"))};
    process.on("exit", () => process.stdout.write("the exit handler ran"));
    const error = new Error("the cause");
    const start = async () => { void open("fifo"); ${failure}; };
    const create = () => ({ start, stop: () => Promise.reject(error) });
    await runMain({ name: "test", help: "", parse: () => ({ ok: true, config: {} }), create });`;
  writeFileSync(join(folder, "main.mjs"), program);
  return spawnSync(process.execPath, ["main.mjs"], {
    cwd: folder,
    encoding: "utf8",
    timeout: 15_000,
    killSignal: "SIGKILL",
  });
}

test.runIf(process.platform === "linux").each([
  ["an uncaught exception", "setImmediate(() => { throw error; })"],
  ["an unhandled rejection", "void Promise.reject(error)"],
  ["a failed start", "throw error"],
  ["a failed stop", "process.kill(process.pid)"],
])("%s ends the process although a thread hangs", (_, failure) => {
  const { status, stdout, stderr } = runFailingService(failure);
  expect({ status, stdout }).toEqual({ status: 1, stdout: "" });
  expect(stderr).toContain("the cause");
});
