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

test.for(["/lib/ld-musl-x86_64.so.1", "/usr/lib64/libc-2.17.so"])(
  "an old Node.js on %s gets none that cannot run",
  (libc) => {
    const { status, stderr } = run(`Object.defineProperty(process, "versions", { value: { node: "20.0.0" } });
    const fs = require("node:fs"), { readFileSync } = fs;
    fs.readFileSync = (path, ...rest) => (path === "/proc/self/maps" ? "${libc}" : readFileSync(path, ...rest));
    require("./toolchain.cjs").nodeBinary();`);
    expect(status).toBe(1);
    expect(stderr).toContain("runs only on glibc 2.28 or later");
  },
);
