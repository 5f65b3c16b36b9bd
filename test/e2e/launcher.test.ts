// Proves that a program ends when its launcher is killed with SIGKILL, whichever way the launcher started it.
import { spawn } from "node:child_process";
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, onTestFinished, test, vi } from "vitest";
import { freePorts } from "../harness/free-ports.ts";
import { runCommand, temporaryDirectory } from "./local-cluster.ts";

const bootstrap = join(import.meta.dirname, "../../deploy/bootstrap");
const patiently = { timeout: 60_000, interval: 100 };

test.for([
  { how: "with process.execve", preload: "", isReplaced: true },
  { how: "as a child", preload: "process.execve = () => { throw new Error(); };", isReplaced: false },
])("a server that was started $how ends with its launcher", { timeout: 150_000 }, async ({ preload, isReplaced }) => {
  const directory = temporaryDirectory("launcher");
  writeFileSync(join(directory, "preload.cjs"), preload);
  const [clientUrl, peerUrl] = (await freePorts(2)).map((port) => `http://127.0.0.1:${port}`);
  const flags = [`--data-dir=${directory}/data`, `--listen-client-urls=${clientUrl}`, `--listen-peer-urls=${peerUrl}`];
  const args = ["--require", join(directory, "preload.cjs"), join(bootstrap, "programs/keelson-store.cjs"), ...flags];
  const launcher = spawn(process.execPath, args, { stdio: ["ignore", "pipe", "ignore"], detached: true });
  // The server shares this pipe, so it closes only when both have ended.
  const output = launcher.stdout.resume();
  onTestFinished(() => {
    if (!output.closed && launcher.pid !== undefined) process.kill(-launcher.pid, "SIGKILL");
    rmSync(directory, { recursive: true, force: true });
  });
  await vi.waitFor(() => fetch(`${clientUrl}/livez`), patiently);
  const name = await runCommand("cat", [`/proc/${launcher.pid}/comm`]);

  launcher.kill("SIGKILL");

  await vi.waitFor(() => expect(output.closed).toBe(true), patiently);
  await expect(fetch(`${clientUrl}/livez`)).rejects.toThrow("fetch failed");
  expect(name.out).toBe(isReplaced ? "keelson-store\n" : "keelson-launch\n");
});

test("a launcher ends with the exit code of its child", async () => {
  const script = `require(${JSON.stringify(join(bootstrap, "hand-over.cjs"))}).handOver("sh", ["-c", "exit 7"])`;
  expect(await runCommand(process.execPath, ["-e", script])).toEqual({ code: 7, out: "", err: "" });
});
