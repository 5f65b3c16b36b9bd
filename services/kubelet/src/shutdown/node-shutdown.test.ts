// Tests in which order and with which status a node shutdown stops pods, and that a restart stops none. Virtual time.
import type { Pod } from "@keelson/api";
import { shutdownVerdict, type Verdict } from "@keelson/pods";
import { createScope } from "@keelson/process";
import { silentTelemetry } from "@keelson/sim";
import { expect, test } from "vitest";
import { createSettableClock } from "../../test/settable-clock.ts";
import { WorkerNode } from "../../test/worker-node.ts";
import { parseKubeletConfig } from "../config.ts";
import { stopPodsIfHostStops } from "./node-shutdown.ts";

const priorities = { low: -5, plain: 0, stuck: 1_000, dns: 2_000_000_000 };
const twoPeriods = ["--shutdown-grace-period=30s", "--shutdown-grace-period-critical-pods=10s"];

/** What happens, by the second. Pods stop after 3 s, except `stuck`. */
async function timeline(state: string, flags: readonly string[]): Promise<readonly string[]> {
  const parsed = parseKubeletConfig(["--kubeconfig=/k", ...flags], {});
  if (!parsed.ok) return parsed.problems;
  const clock = createSettableClock();
  const lines: string[] = [];
  const say = (what: string): void => void lines.push(`${Math.floor(clock.monoMs() / 1000)}: ${what}`);
  const evictedMs = new Map<string, number>();
  const hasStopped = (uid: string): boolean => uid !== "stuck" && clock.monoMs() >= (evictedMs.get(uid) ?? 0) + 3_000;
  const pods = Object.entries(priorities).map(([uid, priority]): Pod => ({
    metadata: { uid },
    spec: { containers: [], priority },
  }));
  const manager = {
    pods: () => [...pods, { metadata: { uid: "done" }, status: { phase: "Succeeded" } }],
    rejectNewPods: () => say("reject new pods"),
    evict: (uid: string, { graceSeconds }: Verdict) => {
      evictedMs.set(uid, clock.monoMs());
      say(`stop ${uid} within ${graceSeconds}`);
    },
    hasStopped,
    isCleanedUp: hasStopped,
  };
  void stopPodsIfHostStops({
    clock,
    manager,
    disk: { exists: () => Promise.resolve(false) },
    logger: silentTelemetry.logger,
    scope: createScope("test", { clock, onFailure: () => undefined }),
    programs: { run: () => Promise.resolve({ code: 1, stdout: `${state}\n`, stderr: "" }) },
    periods: parsed.config.shutdownPeriods ?? [],
    onShutdown: () => say("not ready"),
  }).then(() => say("exit"));
  await clock.advance(100_000);
  return lines;
}

test("critical pods stop last, and a stuck pod holds the others up only for its period", async () => {
  expect(await timeline("stopping", twoPeriods)).toEqual([
    "0: reject new pods",
    "0: not ready",
    "0: stop low within 20",
    "0: stop plain within 20",
    "0: stop stuck within 20",
    "20: stop dns within 10",
    "28: exit",
  ]);
});

test("a group that has stopped, or is empty, does not use its time", async () => {
  const lines = await timeline("stopping", ["--shutdown-grace-period-by-pod-priority=1000=7s,0=1m,500=1h"]);
  expect(lines.slice(2, -1)).toEqual([
    "0: stop low within 60",
    "0: stop plain within 60",
    "3: stop stuck within 7",
    "3: stop dns within 7",
  ]);
});

test.each([
  ["running", twoPeriods],
  ["degraded", twoPeriods],
  ["stopping", []],
])("pods go on running if the system is %s, with %j", async (state, flags) => {
  expect(await timeline(state, flags)).toEqual(["0: exit"]);
});

test.each([
  [["--shutdown-grace-period-critical-pods=10s"], "must not exceed"],
  [["--shutdown-grace-period=500ms"], "at least 1s"],
  [["--shutdown-grace-period-by-pod-priority=high=1s"], 'not "high=1s"'],
  [[...twoPeriods, "--shutdown-grace-period-by-pod-priority=0=1s"], "cannot be combined"],
])("%j is invalid", async (flags, message) => {
  expect(await timeline("stopping", flags)).toEqual([expect.stringContaining(message)]);
});

test("a pod runs its preStop hook, and ends as a disruption", async () => {
  const main = { name: "main", image: "web:1", lifecycle: { preStop: { exec: { command: ["bye"] } } } };
  const node = new WorkerNode({ containers: [main] }, { clock: createSettableClock(), telemetry: silentTelemetry });
  node.exec = (command) => Promise.resolve(node.history.push(command) && 0);
  await node.start();
  await node.evict(shutdownVerdict(20));
  expect(node.history).toEqual(["run s0", "start main-0", "bye", "stop s0"]);
  expect(node.pod.status).toMatchObject({
    phase: "Failed",
    reason: "Terminated",
    message: "Pod was terminated in response to imminent node shutdown.",
  });
  expect(node.condition("DisruptionTarget")).toBe("True");
});
