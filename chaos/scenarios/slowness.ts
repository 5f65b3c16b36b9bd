// Slow is not down: all disks of the store, or all links between its members, are slow at once.
import { must, messageOf } from "@keelson/base";
import { etcdserverpb } from "@keelson/wire";
import type { ClusterStage, Scenario, Stage, StoreStage } from "../contract.ts";
import type { SyncFaults } from "../faults/syscalls.ts";
import type { StoreAccess } from "../traffic/history.ts";

const gapOfWrites = "longest time without an acknowledged write";
const staysAndSucceeds = "the leader stays, no member exits, and no call fails";
const patientClients = { callTimeoutMs: 40_000 } as const;
const stallMs = 10_000;
const returnLimitMs = 45_000;

export const slownessScenarios: readonly Scenario[] = [
  {
    name: "all-disks-slow",
    needs: "root",
    starts: "store",
    fault: "every sync of every member takes 2.5 s",
    invariant: staysAndSucceeds,
    objectiveMs: 6_000,
    objective: gapOfWrites,
    seconds: 20,
    traffic: patientClients,
    run: (stage) =>
      withoutFailures(stage, async () => {
        await stage.fault("all syncs take 2.5 s", () => slowAll(stage.store, 2_500));
        await stage.sleep(stage.seconds * 1_000);
        await stage.heal("fast again", () => stage.store.syncs.stop());
      }),
  },
  {
    name: "all-disks-stall",
    needs: "root",
    starts: "store",
    fault: "no sync of any member returns for 10 s",
    invariant: staysAndSucceeds,
    objectiveMs: stallMs + 1_500,
    objective: gapOfWrites,
    seconds: 12,
    traffic: patientClients,
    run: (stage) =>
      withoutFailures(stage, async () => {
        do {
          await stage.fault("all syncs hang", () => slowAll(stage.store, 3 * stallMs));
          await stage.sleep(stallMs);
          await stage.heal("they return", () => stage.store.syncs.stop());
          await stage.sleep(2_000);
        } while (stage.timeFor(stallMs + 2_000));
      }),
  },
  {
    name: "long-round-trips",
    starts: "store",
    store: { proxied: true },
    fault: "every round trip between members takes 300 ms",
    invariant: staysAndSucceeds,
    objectiveMs: 2_000,
    objective: gapOfWrites,
    seconds: 15,
    traffic: patientClients,
    run: (stage) =>
      withoutFailures(stage, async () => {
        const proxies = must(stage.store.proxies, "the store has proxies");
        const { names } = stage.store;
        const delay = { delayMs: 150, jitterMs: 0, prng: stage.prng };
        await stage.fault("150 ms each way", () => {
          for (const [i, name] of names.entries())
            for (const other of names.slice(i + 1)) proxies.slow(name, other, delay);
        });
        await stage.sleep(stage.seconds * 1_000);
        await stage.heal("fast again", () => proxies.heal());
      }),
  },
  {
    name: "slow-disks-leader-kill",
    needs: "root",
    starts: "store",
    fault: "kill -9 of the leader, again and again, while every sync takes 600 ms",
    invariant: "a new leader is elected at the disks' speed, and no acknowledged write is lost",
    objectiveMs: 8_000,
    objective: gapOfWrites,
    seconds: 20,
    traffic: { ...patientClients, mix: "writes" },
    run: killLeadersOnSlowDisks,
  },
  {
    name: "cluster-disks-slow",
    needs: "root",
    starts: "cluster",
    measures: "replica sets",
    fault: "every sync of every store member takes 2.5 s, and once none returns for 10 s",
    invariant: "the store's leader stays, no process exits, and the controllers go on working",
    objectiveMs: 45_000,
    objective: "longest wait of a new ReplicaSet for its pod",
    seconds: 70,
    run: slowWholeCluster,
  },
];

type SlowStore = { readonly names: readonly string[]; readonly syncs: SyncFaults; pid(name: string): number };

async function slowAll(store: SlowStore, ms: number, names = store.names): Promise<void> {
  await Promise.all(names.map((name) => store.syncs.begin(store.pid(name), { kind: "slow", ms })));
}

/** Reports an election, a failed call or an exit during `body`. */
async function withoutFailures(stage: StoreStage, body: () => Promise<void>): Promise<void> {
  const { store, traffic } = stage;
  await withoutElections(stage, store, body);
  const failed = traffic.operations.filter(({ outcome }) => outcome !== "ok");
  if (failed.length > 0) stage.violation("slowness", `${failed.length} calls failed: ${failed[0]?.error}`);
  for (const name of store.names) if (!store.running(name)) stage.violation("slowness", `${name} exited`);
}

async function withoutElections(stage: Stage, store: StoreAccess, body: () => Promise<void>): Promise<void> {
  const term = async (): Promise<number> => {
    const asked = store.names.map((name) =>
      store.channel(name).unary(etcdserverpb.Maintenance.Status, {}, { timeoutMs: 5_000 }),
    );
    return Math.max(...(await Promise.all(asked)).map(({ raftTerm }) => raftTerm));
  };
  const before = await term();
  await body();
  await stage.sleep(1_000);
  try {
    const elections = (await term()) - before;
    if (elections > 0) stage.violation("slowness", `${elections} elections`);
  } catch (error) {
    stage.violation("slowness", `a member does not report its term: ${messageOf(error)}`);
  }
}

async function killLeadersOnSlowDisks(stage: StoreStage): Promise<void> {
  const { store, traffic } = stage;
  const syncMs = 600;
  await stage.fault(`all syncs take ${syncMs} ms`, () => slowAll(store, syncMs), "not");
  do {
    await traffic.acknowledged(returnLimitMs);
    const leader = await store.leader();
    await stage.fault(`kill -9 ${leader} (leader)`, () => store.kill(leader));
    await store.leader();
    await stage.heal(`start ${leader}`, async () => {
      store.start(leader);
      await store.ready(returnLimitMs, [leader]);
      await slowAll(store, syncMs, [leader]);
    });
  } while (stage.timeFor(5_000));
}

async function slowWholeCluster(stage: ClusterStage): Promise<void> {
  const { cluster } = stage;
  const pids = cluster.everyone.map((name) => cluster.pid(name));
  await withoutElections(stage, cluster, async () => {
    await stage.fault("all syncs hang", () => slowAll(cluster, 3 * stallMs));
    await stage.sleep(stallMs);
    await cluster.syncs.stop();
    await stage.fault("all syncs take 2.5 s", () => slowAll(cluster, 2_500));
    await stage.sleep(stage.seconds * 1_000 - stallMs);
    await stage.heal("fast again", () => cluster.syncs.stop());
  });
  for (const [i, name] of cluster.everyone.entries())
    if (cluster.pid(name) !== pids[i]) stage.violation("slowness", `${name} exited`);
}
