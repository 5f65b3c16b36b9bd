// Proves what the launcher does on systems other than a developer's: which PATH it passes on, and when it refuses.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, test } from "vitest";

const bootstrap = join(import.meta.dirname, "../../../deploy/bootstrap");
const run = (script: string) =>
  spawnSync(process.execPath, ["-e", script], {
    cwd: bootstrap,
    env: { PATH: "/venv/bin:/usr/bin" },
    encoding: "utf8",
  });

test("a command finds the user's programs before those beside Node.js", () => {
  const { stdout } =
    run(`require("./hand-over.cjs").handOver = (_node, _args, { env }) => process.stdout.write(env.PATH);
    require("./hand-to-main.cjs").handToMain("services/cli/src", []);`);
  expect(stdout).toMatch(/^\/venv\/bin:\/usr\/bin:/);
});

test("an older Node.js is refused with its version", () => {
  const { status, stderr } = run(`Object.defineProperty(process, "versions", { value: { node: "24.21.0" } });
    require("./keelson.cjs");`);
  expect(status).toBe(1);
  expect(stderr).toMatch(/^keelson: Node.js 26 or later is needed, and \S+ is 24.21.0\n$/);
});
