// Proves on three machines with real containers that two holders of one identity never interleave, at a witness outside the
// cluster or on a shared volume, whatever happens to their machine, and that they do without the kernel's fence.
//
// KEELSON_FAULTS and KEELSON_TIMED_FAULTS set the numbers of faults, KEELSON_FAULT_KINDS (with commas) their kinds, and
// KEELSON_SEED their moments. No fault begins after KEELSON_FAULT_MINUTES. The times of each fault that passes are printed,
// and appended as JSON to the file KEELSON_FAULT_LOG, so that a long series can run in pieces. KEELSON_POSTGRES=1 adds
// a database on network storage to the timed workloads.
import { appendFileSync, existsSync } from "node:fs";
import { loadavg } from "node:os";
import { setTimeout as sleep } from "node:timers/promises";
import { fenceLeaseMs } from "@keelson/api";
import { createPrng, must } from "@keelson/base";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { whyNoNetworkDisks } from "../fixtures/machines/network-disk.ts";
import { FailoverLab, machines, nodeOfPod } from "./failover/failover-lab.ts";
import { clockEnvironment, type FaultName, faults, type FaultSite } from "./failover/faults.ts";
import { interleavedAmong } from "./failover/outside-witness.ts";
import { deployPostgres, startClient } from "./failover/postgres.ts";
import { identities } from "./failover/workloads.ts";
import { eventually, onPath } from "./local-cluster.ts";
import { whyNoMachine } from "./offline-machine.ts";

const { env } = process;
const seed = env["KEELSON_SEED"] ?? "1";
const prng = createPrng(seed);
const kinds = (env["KEELSON_FAULT_KINDS"]?.split(",") ?? Object.keys(faults)) as readonly FaultName[];
const timedKinds = kinds.filter((kind) => kind === "power cut" || kind === "partition");
const series = (names: readonly FaultName[], length: number) =>
  Array.from({ length }, (_, index) => ({ index: index + 1, kind: must(names[index % names.length], "a kind") }));
const timed = series(timedKinds, Number(env["KEELSON_TIMED_FAULTS"] ?? 4));
const judged = series(kinds, Number(env["KEELSON_FAULTS"] ?? 33));
const reason = whyNoMachine() ?? whyNoNetworkDisks() ?? (onPath("go") ? undefined : "needs go");
const hasPostgres = env["KEELSON_POSTGRES"] === "1";
const endMs = Date.now() + Number(env["KEELSON_FAULT_MINUTES"] ?? Infinity) * 60_000;
const failoverLimitMs = 90_000;

describe.skipIf(reason !== undefined)("fenced failover", { timeout: 300_000 }, () => {
  let cluster: FailoverLab;
  /** A machine that the last fault did not touch. */
  let by: string = machines[0];

  beforeAll(async () => {
    cluster = new FailoverLab();
    await cluster.start(judged.some(({ kind }) => kind.startsWith("clock")) ? clockEnvironment : {});
    if (hasPostgres) await deployPostgres(cluster, by);
  }, 900_000);
  afterAll(() => cluster.close(), 120_000);

  test.for(timed)("timed fault $index, $kind: every workload moves", async ({ kind }, { skip }) => {
    skip(Date.now() > endMs, "the time is up");
    const site = await prepare();
    const database = hasPostgres ? await startClient(cluster, by) : undefined;
    const web = cluster.watchWeb(by);
    await eventually("the watch", () => Promise.resolve(web.readyMs.has(site.machine)));
    // The fault must not keep step with the periods of renewals and probes.
    await sleep(prng.below(1_000));
    const startedMs = Date.now();
    const heal = await faults[kind].inject(site);
    const isMoved = (): boolean => web.readyMs.has(by) && hasMoved(identities, startedMs);
    await eventually("every workload to move", () => Promise.resolve(isMoved()), failoverLimitMs).finally(web.stop);
    const committed = database && { postgres: (await database.awaitSuccessor()) - startedMs };
    // The operator's standby must not come back to this machine, since the next fault needs it on the one after `by`.
    await cluster.allowOnly(site.others, by);
    await recover(site, kind, heal);
    await expectNoInterleaving();
    expect((await database?.stop()) ?? []).toEqual([]);
    report({
      kind,
      isTimed: true,
      web: (web.readyMs.get(by) ?? 0) - startedMs,
      ...committed,
      ...successionsSince(startedMs),
    });
  });

  test.for(judged)("fault $index, $kind: no two holders interleave", async ({ kind }, { skip }) => {
    skip(Date.now() > endMs, "the time is up");
    const site = await prepare();
    const startedMs = Date.now();
    const heal = await faults[kind].inject(site);
    // Most faults end just after the successor's first write. The others end while the control plane decides.
    if (faults[kind].isLoss && prng.below(4) > 0) {
      await eventually("a successor", () => Promise.resolve(hasMoved(["memory"], startedMs)), failoverLimitMs);
      await sleep(prng.below(1_000));
    } else await sleep(3_000 + prng.below(4_000));
    await recover(site, kind, heal);
    await expectNoInterleaving();
    report({ kind, isTimed: false, ...successionsSince(startedMs) });
  });

  test("fenced pods run on while every store and API server is frozen", async () => {
    const { lab } = await prepare();
    const processes = await Promise.all(machines.map(async (name) => (await lab.processes(name)).processes));
    const frozen = processes.flat().filter(({ name }) => name === "store" || name === "apiserver");
    expect(frozen).toHaveLength(2 * machines.length);
    await expectUndisturbed(() => {
      for (const { pid } of frozen) process.kill(pid, "SIGSTOP");
      return () => {
        for (const { pid } of frozen) process.kill(pid, "SIGCONT");
        return Promise.resolve();
      };
    });
  });

  test("and while Keelson is stopped on their machine", async () => {
    const { lab, machine } = await prepare();
    const { supervisor } = await lab.processes(machine);
    await expectUndisturbed(() => {
      process.kill(supervisor, "SIGTERM");
      return async () => {
        await eventually("the agent's end", () => Promise.resolve(!existsSync(`/proc/${supervisor}/fd/0`)));
        await lab.act("start", machine);
        await lab.awaitProcesses(machine);
      };
    });
  });

  test("without the kernel's rules, the same check fails", async () => {
    const site = await prepare();
    const startedMs = Date.now();
    await faults["frozen kubelet and partition"].inject(site);
    await cluster.lab.run(site.machine, ["nft", "delete table inet keelson-fence"]);
    await eventually("a successor", () => Promise.resolve(hasMoved(["memory"], startedMs)), failoverLimitMs);
    await expect.poll(() => cluster.witness.interleaved("memory"), { timeout: 10_000 }).not.toEqual([]);
  });

  /** The fault is for the machine of the StatefulSet `memory`, and what runs there can go only to the next one. */
  async function prepare(): Promise<FaultSite> {
    const machine = nodeOfPod(await cluster.look(by), "memory-0");
    const others = machines.filter((name) => name !== machine);
    const next = must(machines[(machines.findIndex((name) => name === machine) + 1) % machines.length], "a machine");
    await cluster.allowOnly([machine, next], by);
    await cluster.settle(by);
    by = next;
    return { lab: cluster.lab, machine, others, prng };
  }

  /** Returns when the old pods have had every chance to write again. */
  async function recover(
    { lab, machine, others }: FaultSite,
    kind: FaultName,
    heal: () => Promise<void>,
  ): Promise<void> {
    await heal();
    if (kind === "power cut") {
      await lab.awaitProcesses(machine);
      await cluster.disks.startPlugin(machine, by);
    }
    await cluster.allowOnly(others, by);
    await cluster.settle(by);
  }

  /** The StatefulSet's pod must write after its lease would have run out, and must not be replaced. */
  async function expectUndisturbed(disturb: () => () => Promise<void>): Promise<void> {
    const holder = cluster.witness.current("memory");
    const end = disturb();
    await sleep(2 * fenceLeaseMs);
    const lateMs = Date.now();
    await expect.poll(() => holder?.lastMs, { timeout: 10_000 }).toBeGreaterThan(lateMs);
    await end();
    await cluster.settle(by);
    expect(cluster.witness.current("memory")).toBe(holder);
  }

  async function expectNoInterleaving(): Promise<void> {
    expect(identities.flatMap((identity) => cluster.witness.interleaved(identity))).toEqual([]);
    const onVolume = await eventually("the shared volume", () => cluster.holdersOnVolume(by));
    expect(interleavedAmong(onVolume)).toEqual([]);
    expect(onVolume).toEqual(cluster.witness.tenures("disk").map(({ holder }) => holder));
  }

  function hasMoved(names: readonly string[], sinceMs: number): boolean {
    return names.every((name) => cluster.witness.tenures(name).some(({ firstMs }) => firstMs > sinceMs));
  }

  /** By identity, the milliseconds until its successor's first write; as `…Gap`, those since its predecessor's last. */
  function successionsSince(sinceMs: number): Readonly<Record<string, number>> {
    const times = identities.flatMap((identity) => {
      const tenures = cluster.witness.tenures(identity);
      const index = tenures.findIndex(({ firstMs }) => firstMs > sinceMs);
      const firstMs = tenures[index]?.firstMs;
      if (firstMs === undefined) return [];
      const gapMs = firstMs - (tenures[index - 1]?.lastMs ?? 0);
      return [[identity, firstMs - sinceMs] as const, [`${identity}Gap`, gapMs] as const];
    });
    return Object.fromEntries(times);
  }
});

function report(result: object): void {
  const line = `${JSON.stringify({ seed, at: new Date().toISOString(), load: loadavg()[0], ...result })}\n`;
  process.stdout.write(line);
  if (env["KEELSON_FAULT_LOG"] !== undefined) appendFileSync(env["KEELSON_FAULT_LOG"], line);
}
