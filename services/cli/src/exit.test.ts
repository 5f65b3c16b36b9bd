// Proves that output is whole when the process exits, that a closed pipe is quiet, and that a full disk is not.
import { spawnSync } from "node:child_process";
import { existsSync } from "node:fs";
import { expect, test } from "vitest";

const script = `
  import { guardOutput } from ${JSON.stringify(new URL("exit.ts", import.meta.url).href)};
  const { exit } = guardOutput((text) => process.stderr.write(text + "\\n"));
  for (let i = 0; i < 1000; i++) process.stdout.write("x".repeat(1000));
  process.stderr.write("written\\n");
  await exit(3);`;

/** Returns all that the shell printed. */
function run(pipeline: (program: string) => string): string {
  const command = `{ ${pipeline(`{ "$0" --input-type=module -e "$1"; echo "exit $?" >&2; }`)}; } 2>&1`;
  return spawnSync("sh", ["-c", command, process.execPath, script], { encoding: "utf8" }).stdout;
}

test("a reader that starts after everything was written gets all of it", () => {
  // The reader waits for the line on standard error.
  const late = (program: string): string =>
    `d=$(mktemp -d); mkfifo $d/err; ${program} 2>$d/err | { exec 3<$d/err; read line <&3; wc -c; cat <&3; }; rm -r $d`;
  expect(run(late).trim()).toBe("1000000\nexit 3");
});

test("a reader that leaves early causes no message", () => {
  expect(run((program) => `${program} | head -c 1 >/dev/null`)).toBe("written\nexit 3\n");
});

test.skipIf(!existsSync("/dev/full"))("output that is lost is an error", () => {
  expect(run((program) => `${program} >/dev/full`)).toMatch(/cannot write the output: ENOSPC.*\nexit 1\n$/);
});
