// Proves that a data directory has one owner, even across network namespaces, and that the lock is released when the
// owner dies.
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, test } from "vitest";

const lock = new URL("directory-lock.ts", import.meta.url).href;
const directory = mkdtempSync(join(tmpdir(), "keelson-lock-"));
const holders: ChildProcess[] = [];

afterEach(() => {
  for (const holder of holders) holder.kill("SIGKILL");
  rmSync(directory, { recursive: true, force: true });
});

/** A process that takes the lock and keeps it; resolves with what it says first. */
function hold(...prefix: readonly string[]): Promise<string> {
  const script = `import(${JSON.stringify(lock)}).then(({ lockDirectory }) => lockDirectory(${JSON.stringify(directory)}))
    .then(() => { process.stdout.write("held"); setInterval(() => 0, 1e6); }, (error) => process.stdout.write(error.message));`;
  const child = spawn("env", [...prefix, process.execPath, "-e", script], { stdio: ["ignore", "pipe", "inherit"] });
  holders.push(child);
  return new Promise((resolve) => child.stdout.once("data", (data: Buffer) => resolve(String(data).trim())));
}

test("a directory has one owner at a time, whose death frees it", async () => {
  expect(await hold()).toBe("held");
  expect(await hold()).toMatch(/is in use by another process$/);
  const first = holders[0];
  first?.kill("SIGKILL");
  await new Promise((resolve) => first?.once("exit", resolve));
  expect(await hold()).toBe("held");
});

test.skipIf(process.getuid?.() !== 0)("a process with a network of its own is noticed too", async () => {
  expect(await hold()).toBe("held");
  expect(await hold("unshare", "--net")).toMatch(/is in use by another process, perhaps of another container$/);
});

test("the branch for macOS leaves nothing behind that blocks the next owner", async () => {
  const asMacOs =
    "NODE_OPTIONS=--import=data:text/javascript,Object.defineProperty(process,'platform',{value:'darwin'})";
  expect(await hold(asMacOs)).toBe("held");
  const first = holders.at(-1);
  first?.kill("SIGKILL");
  await new Promise((resolve) => first?.once("exit", resolve));
  expect(await hold(asMacOs)).toBe("held");
});
