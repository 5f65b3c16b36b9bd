// Proves that a process that dies is restarted, one that was stopped is not, and a paused one is still ours to stop.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, test, vi } from "vitest";
import type { ProcessSpec, ProcessState } from "./process-spec.ts";
import { SupervisedProcess } from "./supervised-process.ts";

const directory = mkdtempSync(join(tmpdir(), "keelson-supervised-"));
afterAll(() => rmSync(directory, { recursive: true, force: true }));

function spec(script: string, port: number): ProcessSpec {
  return {
    name: "sample",
    kind: "store",
    command: process.execPath,
    args: ["-e", script],
    env: {},
    address: "",
    logFile: join(directory, "sample.log"),
    probe: { kind: "tcp", port },
    metricsPort: undefined,
    stage: 0,
  };
}

/** Resolves when the state satisfies `wanted`; the process announces each change. */
function follow(make: (onChange: () => void) => SupervisedProcess): {
  sample: SupervisedProcess;
  until: (wanted: (state: ProcessState) => boolean) => Promise<ProcessState>;
} {
  let check: () => void = () => undefined;
  const sample = make(() => check());
  const until = (wanted: (state: ProcessState) => boolean): Promise<ProcessState> =>
    new Promise((resolve) => {
      check = () => {
        if (wanted(sample.state)) resolve(sample.state);
      };
      check();
    });
  return { sample, until };
}

test("killed: restarted; stopped: stays down; paused: can be stopped", async () => {
  const listening = spec("require('net').createServer().listen(28990, '127.0.0.1')", 28990);
  const { sample, until } = follow((onChange) => new SupervisedProcess(listening, onChange));
  sample.start();
  const first = await until((state) => state.ready);
  sample.kill();
  const second = await until((state) => state.ready && state.restarts === 1);
  expect(second.pid).not.toBe(first.pid);
  sample.pause();
  expect(sample.state.paused).toBe(true);
  await sample.stop();
  expect(sample.state).toMatchObject({ alive: false, stopped: true, ready: false });
});

test("a process waits until its dependency is ready, but not for ever", async () => {
  const script = "setInterval(() => {}, 1000)";
  let mustWait = true;
  vi.useFakeTimers({ toFake: ["setTimeout", "clearTimeout", "performance"] });
  const first = new SupervisedProcess(
    spec(script, 28992),
    () => undefined,
    () => mustWait,
  );
  first.start();
  vi.advanceTimersByTime(1_000);
  expect(first.state.alive).toBe(false);
  mustWait = false;
  vi.advanceTimersByTime(100);
  expect(first.state.alive).toBe(true);
  const second = new SupervisedProcess(
    spec(script, 28993),
    () => undefined,
    () => true,
  );
  second.start();
  vi.advanceTimersByTime(4_900);
  expect(second.state.alive).toBe(false);
  vi.advanceTimersByTime(200);
  expect(second.state.alive).toBe(true);
  vi.useRealTimers();
  await Promise.all([first.stop(), second.stop()]);
});

test("a process that keeps failing reports its last exit", async () => {
  const { sample, until } = follow((onChange) => new SupervisedProcess(spec("process.exit(7)", 28991), onChange));
  sample.start();
  const state = await until(({ lastExit }) => lastExit !== undefined);
  expect(state.lastExit).toBe("exit code 7");
  await sample.stop();
});

test("a process that refuses to start is quoted", async () => {
  const script = 'process.stderr.write("keelson-sample: disk full (disk.full)\\n"); process.exitCode = 1';
  const { sample, until } = follow((onChange) => new SupervisedProcess(spec(script, 28992), onChange));
  sample.start();
  const state = await until(({ lastExit }) => lastExit !== undefined);
  expect(state.lastExit).toBe("exit code 1: disk full (disk.full)");
  await sample.stop();
});

test("a restart gives a new process, unless a stop comes before it or in between", async () => {
  const sample = new SupervisedProcess(spec("setInterval(() => {}, 1000)", 28994), () => undefined);
  sample.start();
  const { pid } = sample.state;
  await sample.restart();
  expect([sample.state.alive, sample.state.pid === pid]).toEqual([true, false]);
  await Promise.all([sample.restart(), sample.stop()]);
  await sample.restart();
  expect(sample.state).toMatchObject({ alive: false, stopped: true });
});

test("a process that answers its probe slowly becomes ready", async () => {
  const script =
    "require('http').createServer((_, out) => setTimeout(() => out.end(), 1200)).listen(28995, '127.0.0.1')";
  const slow: ProcessSpec = { ...spec(script, 28995), probe: { kind: "http", port: 28995, path: "/readyz" } };
  const { sample, until } = follow((onChange) => new SupervisedProcess(slow, onChange));
  sample.start();
  expect(await until(({ ready }) => ready)).toMatchObject({ restarts: 0 });
  await sample.stop();
});

test("a crash loop is reported also while the process runs again, and also without a log file", async () => {
  const crashing = { ...spec("process.exit(7)", 28996), logFile: "/dev/null/sample.log" };
  const { sample, until } = follow((onChange) => new SupervisedProcess(crashing, onChange));
  sample.start();
  expect((await until(({ restarts }) => restarts === 1)).crashLoop).toBeUndefined();
  await until(({ crashLoop }) => crashLoop !== undefined);
  sample.start();
  expect(sample.state).toMatchObject({ alive: true, crashLoop: "exit code 7" });
  await sample.stop();
  expect(sample.state.crashLoop).toBeUndefined();
});
