// Tests that the cleanup runs after SIGKILL, unless it was cancelled.
import { spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, onTestFinished, test } from "vitest";

test("a killed process gets the cleanup that it has not cancelled", async () => {
  const directory = mkdtempSync(join(tmpdir(), "keelson-guard-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const [cancelled, kept] = [join(directory, "cancelled"), join(directory, "kept")];
  const program = `import { cleanUpAfterExit } from ${JSON.stringify(join(import.meta.dirname, "cleanup-guard.ts"))};
    cleanUpAfterExit(["touch", process.argv[1]])();
    cleanUpAfterExit(["touch", process.argv[2]]);
    process.kill(process.pid, "SIGKILL");`;
  const { signal } = spawnSync(process.execPath, ["--input-type=module", "--eval", program, cancelled, kept]);
  expect(signal).toBe("SIGKILL");
  await expect.poll(() => existsSync(kept), { timeout: 30_000 }).toBe(true);
  expect(existsSync(cancelled)).toBe(false);
}, 60_000);
