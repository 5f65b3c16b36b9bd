// Proves that only the right answer on a terminal confirms, and that the error without one names the flag.
import { spawnSync } from "node:child_process";
import { expect, test } from "vitest";
import { type Confirmation, requireConfirmation } from "./confirm.ts";

const hasScript = spawnSync("script", ["--version"]).status === 0;
const question = "Erase the cluster?";

/** `script` gives the program a terminal, and types its own input. */
function isConfirmedBy(typed: string, confirmation: Confirmation): boolean {
  const program = `const { requireConfirmation } = await import(${JSON.stringify(new URL("confirm.ts", import.meta.url).href)});
    await requireConfirmation({ interactive: true }, ${JSON.stringify(confirmation)}).catch(() => process.exit(7));`;
  const env = { ...process.env, SHELL: "/bin/sh", NODE: process.execPath, PROGRAM: program };
  const command = '"$NODE" --input-type=module -e "$PROGRAM"';
  const { status } = spawnSync("script", ["-qec", command, "/dev/null"], { env, input: typed });
  expect([0, 7]).toContain(status);
  return status === 0;
}

test.skipIf(!hasScript).for<readonly [typed: string, name: string | undefined, isConfirmed: boolean]>([
  ["y\n", undefined, true],
  ["\n", undefined, false],
  ["cp-1\n", "cp-1", true],
  ["y\n", "cp-1", false],
])("%j for the name %s confirms: %s", { timeout: 60_000 }, ([typed, name, isConfirmed]) => {
  expect(isConfirmedBy(typed, { question, flag: "--yes", ...(name !== undefined && { name }) })).toBe(isConfirmed);
});

test("without a terminal, the error has the question and the flag", async () => {
  const ignore = (): void => undefined;
  const context = { env: {}, out: ignore, err: ignore, problem: ignore, interactive: false, journal: false };
  await expect(requireConfirmation(context, { question, flag: "--yes" })).rejects.toMatchObject({
    code: "cli.not-confirmed",
    message: expect.stringMatching(/Erase the cluster\?.*--yes$/),
  });
});
