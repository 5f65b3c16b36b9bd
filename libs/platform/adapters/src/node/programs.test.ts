// Proves that a program gets its arguments and input untouched, and that what goes wrong has a name.
import { expect, test } from "vitest";
import { createNodePrograms } from "./programs.ts";

const programs = createNodePrograms();

test("arguments, input, outputs and exit code pass through", async () => {
  const ran = await programs.run("sh", ["-c", 'cat; printf "%s" "$1" >&2; exit 3', "sh", "a b;$HOME"], { input: "hé" });
  expect(ran).toEqual({ code: 3, stdout: "hé", stderr: "a b;$HOME" });
});

test("a missing program and one that does not end are told apart", async () => {
  await expect(programs.run("/no/such/program", [])).rejects.toMatchObject({ code: "program.missing" });
  await expect(programs.run("sleep", ["20"], { timeoutMs: 50 })).rejects.toMatchObject({ code: "program.timeout" });
  expect((await programs.run("sh", ["-c", "kill -9 $$"])).code).toBe(137);
});
