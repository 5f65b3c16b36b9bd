// The longest time without an acknowledged write when the leader stops, as seen by eight writers that fail over to the
// next member.
import { setTimeout as sleep } from "node:timers/promises";
import { must } from "@keelson/base";
import { median } from "../median.ts";
import type { BenchCluster } from "./cluster.ts";
import { startWriters } from "./writers.ts";

const writers = { count: 8, valueBytes: 256 };
const steadyMs = 1_000;
const watchMs = 4_000;

/** From the start of a killed member until it answers reads that need a leader: median over the rounds, ms. */
export async function measureReturn(
  cluster: BenchCluster,
  { role, rounds }: { readonly role: "leader" | "follower"; readonly rounds: number },
): Promise<number> {
  const times: number[] = [];
  for (let round = 0; round < rounds; round++) {
    const leader = await cluster.leader();
    const { name } = must(
      cluster.members.find((member) => (member.name === leader.name) === (role === "leader")),
      "every role is taken",
    );
    await cluster.kill(name, "SIGKILL");
    const began = performance.now();
    await cluster.restart(name);
    times.push(performance.now() - began);
    await sleep(steadyMs);
  }
  return median(times) ?? Number.NaN;
}

/** Median over the rounds, ms. */
export async function measureGap(
  cluster: BenchCluster,
  signal: "SIGKILL" | "SIGTERM",
  rounds: number,
): Promise<number> {
  const gaps: number[] = [];
  for (let round = 0; round < rounds; round++) gaps.push(await oneRound(cluster, signal));
  return median(gaps) ?? Number.NaN;
}

async function oneRound(cluster: BenchCluster, signal: "SIGKILL" | "SIGTERM"): Promise<number> {
  const ports = cluster.members.map((member) => member.clientPort);
  const run = { last: performance.now(), longest: 0, armed: false };
  const onAcknowledged = (): void => {
    const now = performance.now();
    if (run.armed) run.longest = Math.max(run.longest, now - run.last);
    run.last = now;
  };
  const stopWriters = startWriters({ ...writers, ports, onAcknowledged });
  await sleep(steadyMs);
  const leader = await cluster.leader();
  run.armed = true;
  const ended = cluster.kill(leader.name, signal);
  const began = performance.now();
  while (
    performance.now() - began < watchMs &&
    (performance.now() - began < steadyMs || performance.now() - run.last > 100)
  ) {
    await sleep(20);
  }
  await stopWriters();
  await ended;
  await cluster.restart(leader.name);
  await sleep(300);
  return run.longest;
}
