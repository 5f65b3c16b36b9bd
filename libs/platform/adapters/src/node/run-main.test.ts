// Proves that a service that fails ends with code 1, runs no exit handler, and does not wait for I/O that hangs. Also
// that a running service keeps its optimized code when a buffer is detached.
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";

function runFailingService(failure: string, nodeFlags: readonly string[] = []) {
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
  return spawnSync(process.execPath, [...nodeFlags, "main.mjs"], {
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

test.runIf(process.platform === "linux")("a buffer that is detached after the start discards no optimized code", () => {
  const body = `
    const first = (bytes) => bytes[0];
    %PrepareFunctionForOptimization(first);
    first(new Uint8Array(100));
    %OptimizeFunctionOnNextCall(first);
    first(new Uint8Array(100));
    const before = %ActiveTierIsTurbofan(first);
    new ArrayBuffer(8).transfer();
    process.stdout.write(before + " " + %ActiveTierIsTurbofan(first));
    throw error`;
  expect(runFailingService(body, ["--allow-natives-syntax"]).stdout).toBe("true true");
});
