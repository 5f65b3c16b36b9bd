// Proves with real processes that a replica behind 100 ms and 10 Mbit/s catches up after ten minutes without its link, that
// its reads and watches pass the checkers, and that the voters never wait for it. It prints the figures of each phase.
import { rmSync } from "node:fs";
import { createPrng } from "@keelson/base";
import { storepb } from "@keelson/wire";
import { expect, onTestFinished, test } from "vitest";
import { checkLinearizable } from "../../chaos/checkers/linearizable.ts";
import { agreedLog } from "../../chaos/checkers/replicas.ts";
import { checkWatch } from "../../chaos/checkers/watches.ts";
import { PeerProxies } from "../../chaos/faults/peer-proxy.ts";
import type { StoreAccess } from "../../chaos/traffic/history.ts";
import { defaultTraffic, StoreTraffic } from "../../chaos/traffic/store-clients.ts";
import { StoreWatcher } from "../../chaos/traffic/store-watchers.ts";
import { freePorts } from "../harness/free-ports.ts";
import { loopbackUrls, StoreMembers } from "../harness/store-members.ts";
import { eventually, temporaryDirectory } from "./local-cluster.ts";
import { retried, sleep } from "./store-processes.ts";

const cutMs = 1000 * Number(process.env["KEELSON_REPLICA_CUT_SECONDS"] ?? 600);
const phaseMs = Math.min(cutMs, 30_000);
/** Each way. */
const link = { delayMs: 100, bytesPerMs: 1_250 };
const voters = ["m1", "m2", "m3"];
const all = [...voters, "far"];
/** The log is short, so that the replica needs a snapshot after the cut although the load is light. */
const flags = { "snapshot-count": "100", "snapshot-catchup-entries": "50" };

test("a distant replica catches up after a long cut", { timeout: cutMs + 600_000 }, async () => {
  const { members, proxies } = await startSites();
  const prng = createPrng("replica-link");
  const accessTo = (names: readonly string[]): StoreAccess => ({ names, channel: (name) => members.channel(name) });
  const lagMs = async (): Promise<number> => (await members.channel("far").unary(storepb.Replicas.Status, {})).lagMs;
  const moveAway = (): void => {
    for (const voter of voters) {
      proxies.slow(voter, "far", { ...link, jitterMs: 0, prng });
      proxies.throttle(voter, "far", link.bytesPerMs);
    }
  };
  const light = { ...defaultTraffic, clients: 3, pauseMs: 150 };
  const atVoters = new StoreTraffic(accessTo(voters), { ...light, padding: 2_000 }, prng.fork("voters"));
  const atReplica = new StoreTraffic(accessTo(["far"]), light, prng.fork("replica"));
  const watcher = new StoreWatcher(accessTo(["far"]), 0, 2);
  onTestFinished(async () => void (await Promise.all([atVoters.stop(), atReplica.stop(), watcher.stop(0, 0)])));
  for (const client of [atVoters, atReplica, watcher]) client.start();

  /** Resolves with the median latency of the voters' writes until `end`. */
  const phase = async (name: string, end: Promise<unknown>): Promise<number> => {
    const sinceMs = performance.now();
    await end;
    const writes = atVoters.operations.filter(({ kind, returnMs }) => kind !== "read" && returnMs >= sinceMs);
    const latencies = writes.map(({ callMs, returnMs }) => returnMs - callMs).sort((a, b) => a - b);
    const at = (share: number): number => latencies[Math.floor(share * latencies.length)] ?? 0;
    const figures = `${writes.length} writes, p50 ${at(0.5).toFixed(1)} ms, p99 ${at(0.99).toFixed(1)} ms`;
    const seconds = ((performance.now() - sinceMs) / 1000).toFixed(1);
    process.stdout.write(`${name}, ${seconds} s: ${figures}; lag at the end ${await lagMs()} ms\n`);
    return at(0.5);
  };
  const nearby = await phase("nearby", sleep(phaseMs));
  moveAway();
  const distant = await phase("distant", sleep(phaseMs));
  for (const voter of voters) {
    proxies.block(voter, "far");
    proxies.block("far", voter);
  }
  const cutOff = await phase("cut off", sleep(cutMs));
  expect(await lagMs()).toBeGreaterThanOrEqual(cutMs);
  // What the proxies hold would be lost on a real link.
  for (const voter of voters) proxies.reset(voter, "far");
  proxies.heal();
  moveAway();
  const catchingUp = await phase(
    "catching up",
    eventually("the replica", async () => (await lagMs()) < 1_000, 180_000),
  );
  await atReplica.acknowledged(30_000);
  expect(Math.max(distant, cutOff, catchingUp)).toBeLessThan(nearby + link.delayMs / 2);

  await Promise.all([atVoters.stop(), atReplica.stop()]);
  const { log, revision, violations } = await agreedLog(accessTo(all), 2, 60_000);
  expect(await watcher.stop(revision, 60_000)).toBe(true);
  expect([...violations, ...atVoters.broken, ...atReplica.broken]).toEqual([]);
  expect(checkLinearizable([...atVoters.operations, ...atReplica.operations], log)).toEqual([]);
  expect(checkWatch(watcher.history, log)).toEqual([]);
  expect(
    atReplica.operations.filter(({ kind, outcome }) => kind === "read" && outcome === "ok").length,
  ).toBeGreaterThan(10);
});

/** Every member's peer port is behind a proxy. */
async function startSites(): Promise<{ readonly members: StoreMembers<string>; readonly proxies: PeerProxies }> {
  const ports = await freePorts(4 * all.length);
  const portsOf = (name: string): readonly number[] => ports.slice(4 * all.indexOf(name));
  const directory = temporaryDirectory("replica-link");
  const members = new StoreMembers<string>({
    directory,
    token: "sites",
    nameOf: (name) => name,
    urlsOf: (name) => ({ ...loopbackUrls(portsOf(name)), advertisedPeer: `http://127.0.0.1:${portsOf(name)[3]}` }),
  });
  const proxies = new PeerProxies((pid) => all.find((name) => members.processOf(name)?.pid === pid));
  onTestFinished(async () => {
    await members.stop();
    proxies.close();
    rmSync(directory, { recursive: true });
  });
  for (const name of all) {
    const [, peerPort = 0, , proxyPort = 0] = portsOf(name);
    await proxies.listen(name, proxyPort, peerPort);
  }
  for (const name of voters) members.spawn(name, { cluster: voters, flags });
  await members.ready(voters, 60_000);
  await retried(() => members.channel("m1").unary(storepb.Replicas.Add, { peerUrls: [members.peerUrl("far")] }));
  members.spawn("far", { cluster: all, state: "existing", flags });
  await members.ready(["far"], 60_000);
  return { members, proxies };
}
