// Proves that a nightly tier passes only if each of its commands ends and passes, and that its log is kept.
import { existsSync, mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test } from "vitest";
import { runTier } from "./run-tier.ts";

const folder = mkdtempSync(join(tmpdir(), "keelson-nightly-"));
afterAll(() => rmSync(folder, { recursive: true }));

const run = { env: {}, logFile: join(folder, "tier.log"), limitMs: 60_000, signal: new AbortController().signal };
const ending = (text: string, code: number): readonly string[] => ["-p", `process.exitCode = ${code}, "${text}"`];
const hanging = ["-e", "setTimeout(() => {}, 60_000)"];

test("a tier passes when all its commands do", async () => {
  const commands = [ending("one", 0), ending("two", 0)];
  expect(await runTier({ ...run, commands })).toEqual({ verdict: "pass", summary: "one; two" });
  expect(readFileSync(run.logFile, "utf8")).toMatch(/\none\n.*\ntwo\n$/s);
});

test("a failed command is marked and fails the tier, and the next one still runs", async () => {
  const commands = [ending("one", 1), ending("two", 0)];
  expect(await runTier({ ...run, commands })).toEqual({ verdict: "fail", summary: "[fail] one; two" });
});

test("an inconclusive command is no pass, and hides no failure", async () => {
  expect((await runTier({ ...run, commands: [ending("starved", 2), ending("two", 0)] })).verdict).toBe("inconclusive");
  expect((await runTier({ ...run, commands: [ending("one", 1), ending("starved", 2)] })).verdict).toBe("fail");
});

test("a command that hangs is stopped", async () => {
  const outcome = await runTier({ ...run, commands: [hanging], limitMs: 100 });
  expect(outcome).toEqual({ verdict: "fail", summary: expect.stringContaining("stopped at its limit") });
});

test("what a command leaves running is killed", async () => {
  const leaving = [
    "-p",
    `const left = child_process.spawn("sleep", ["60"], { stdio: "ignore" }); left.unref(); String(left.pid)`,
  ];
  const { summary: pid } = await runTier({ ...run, commands: [leaving] });
  expect(pid).toMatch(/^\d+$/);
  // A process that has ended has no program, even before it is reaped.
  await expect.poll(() => existsSync(`/proc/${pid}/exe`), { timeout: 20_000 }).toBe(false);
});

test("nothing starts after an interruption", async () => {
  const outcome = await runTier({ ...run, commands: [hanging, ending("two", 0)], signal: AbortSignal.timeout(100) });
  expect(outcome).toEqual({ verdict: "inconclusive", summary: "[inconclusive] interrupted; [inconclusive] not run" });
});
