// Proves that a forced collection frees dead buffers, that the switch turns off flags and collections, and that V8 knows
// every flag of the table.
import { spawnSync } from "node:child_process";
import { join } from "node:path";
import { expect, it } from "vitest";
import { memorySettings } from "./programs.ts";

/** Runs a module in a new process, with `v8` bound to the module under test. */
function run(script: string, { nodeFlags = [] as readonly string[], tuning = "on" } = {}) {
  const source = `import * as v8 from ${JSON.stringify(join(import.meta.dirname, "v8.ts"))}; ${script}`;
  const args = [...nodeFlags, "--input-type=module", "--eval", source];
  const { stdout, stderr } = spawnSync(process.execPath, args, {
    env: { KEELSON_GC_TUNING: tuning },
    encoding: "utf8",
  });
  return { stdout, stderr };
}

// In a process of its own: a worker's heap also has the buffers of other tests, and may be in a full collection.
it("frees dead buffers", () => {
  const script = `
    // Dead buffers are freed concurrently, and accounted for by the next collection at the latest.
    const liveBytes = () => {
      for (let i = 0; i < 2; i++) v8.collectYoung();
      return process.memoryUsage().arrayBuffers;
    };
    const before = liveBytes();
    for (let i = 0; i < 16; i++) new Uint8Array(2 ** 20).fill(i);
    process.stdout.write(String(Math.round((liveBytes() - before) / 2 ** 20)));`;
  expect(run(script, { tuning: "off" }).stdout).toBe("16");
  expect(run(script).stdout).toMatch(/^[0-3]$/);
});

it("neither sets a flag nor collects with KEELSON_GC_TUNING=off", () => {
  const script = `v8.setV8Flags(["--no-such-flag"]); v8.collectYoung(); v8.collectAll();`;
  const on = run(script, { nodeFlags: ["--trace-gc"] });
  expect(on.stderr).toContain("--no-such-flag");
  expect(on.stdout).toContain("testing");
  const off = run(script, { nodeFlags: ["--trace-gc"], tuning: "off" });
  expect(off.stderr).toBe("");
  expect(off.stdout).not.toContain("testing");
});

it("has only flags that V8 knows", () => {
  const all = Object.values(memorySettings);
  const runtimeFlags = all.flatMap((settings) => settings.runtimeFlags ?? []);
  const nodeFlags = all.flatMap((settings) => settings.nodeFlags);
  const script = `v8.setV8Flags(${JSON.stringify(runtimeFlags)}); process.stdout.write("ran");`;
  expect(run(script, { nodeFlags })).toEqual({ stdout: "ran", stderr: "" });
});
