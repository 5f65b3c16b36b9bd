// Faults of whole machines in a multi-machine cluster: one or several are lost, or all return with new addresses.
import { settleMs } from "../cluster/machines-cluster.ts";
import type { MachinesScenario, MachinesStage } from "../contract.ts";

const gap = "longest time without an acknowledged write";
const untilAll = "until every machine is a ready node";

async function lostForGood({ cluster, fault, heal }: MachinesStage): Promise<void> {
  await fault("cp-1 burns down", () => cluster.cut("cp-1", "lose"));
  await heal("another machine takes its name and place", () => cluster.act("join", "cp-1", "cp-2"));
}

async function eachReplaced({ cluster, fault, heal, sleep, soon }: MachinesStage): Promise<void> {
  const names = ["cp-1", "cp-2", "cp-3"];
  for (const [i, name] of names.entries()) {
    await fault(`${name} burns down`, () => cluster.cut(name, "lose"));
    if ((await cluster.kubectl("worker-1", "get", "nodes")) === undefined)
      await soon("kubectl answers", async () => (await cluster.kubectl("worker-1", "get", "nodes")) !== undefined);
    await heal(`another machine is ${name}`, () => cluster.act("join", name, names[(i + 1) % names.length] as string));
    await soon(`${name} is ready`, async () => (await cluster.readyNodes("worker-1")).includes(name));
    await sleep(settleMs);
  }
}

async function cutAndBoot({ cluster, fault, heal, sleep, soon }: MachinesStage): Promise<void> {
  for (const name of ["cp-1", "cp-3"]) {
    await fault(`power cut of ${name}`, () => cluster.cut(name));
    await heal(`${name} boots`, () => cluster.act("boot", name));
    await sleep(10_000);
    await soon(`${name} serves the API`, () => cluster.servesApi(name));
    await sleep(settleMs);
  }
}

async function unplugged({ cluster, fault, heal, sleep }: MachinesStage): Promise<void> {
  await fault("the network of cp-1 is gone", () => cluster.cable("cp-1", "down"));
  await sleep(20_000);
  await heal("it is back", () => cluster.cable("cp-1", "up"));
}

/**
 * Two of three are lost. Without a quorum no write may be acknowledged, until the survivor is forced into a new
 * cluster.
 */
async function quorumLost({ cluster, fault, heal, soon, violation }: MachinesStage): Promise<void> {
  await cluster.kubectl("cp-1", "create", "configmap", "before");
  await fault("cp-2 and cp-3 burn down", () => Promise.all(["cp-2", "cp-3"].map((name) => cluster.cut(name, "lose"))));
  if ((await cluster.kubectl("cp-1", "create", "configmap", "meanwhile")) !== undefined)
    violation("majority", "a write was acknowledged without a quorum");
  await heal("cp-1 goes on alone", async () => {
    const ran = await cluster.keelson("cp-1", "restore", "--force-new-cluster");
    if (ran.code !== 0) violation("restore", ran.err);
  });
  await soon(
    "what was there before",
    async () => (await cluster.kubectl("cp-1", "get", "configmap", "before")) !== undefined,
  );
  for (const name of ["cp-2", "cp-3"]) await heal(`${name} is replaced`, () => cluster.act("join", name, "cp-1"));
}

/** More is written meanwhile than the others keep in their logs, so it needs a snapshot. */
async function awayForLong({ cluster, fault, heal, sleep }: MachinesStage): Promise<void> {
  await fault("cp-3 is switched off", () => cluster.cut("cp-3"));
  await sleep(30_000);
  const status = await cluster.keelson("cp-2", "etcdctl", "endpoint", "status", "-w", "json");
  const revision = /"revision":(\d+)/.exec(status.out)?.[1] ?? "1";
  await cluster.keelson("cp-2", "etcdctl", "compact", revision);
  await heal("it comes back", () => cluster.act("boot", "cp-3"));
}

async function wrongClocks({ cluster, fault, heal, sleep, soon }: MachinesStage): Promise<void> {
  const boot = async (name: string, ...clock: readonly string[]): Promise<void> => {
    await cluster.cut(name);
    await cluster.act("boot", name, ...clock);
  };
  /** Before the next one goes: two of three are needed. */
  const isBack = async (name: string): Promise<void> => {
    await soon(`${name} serves the API`, () => cluster.servesApi(name));
    await sleep(settleMs);
    await soon(`${name} is ready`, async () => (await cluster.readyNodes("cp-1")).includes(name));
  };
  for (const [name, offset] of [
    ["cp-2", "+3600"],
    ["cp-3", "-3600"],
  ] as const) {
    await fault(`the clock of ${name} is wrong by ${offset} seconds`, () => boot(name, offset));
    await sleep(10_000);
    await isBack(name);
  }
  await sleep(10_000);
  for (const name of ["cp-2", "cp-3"]) {
    await heal(`the clock of ${name} is right again`, () => boot(name));
    await sleep(10_000);
    await isBack(name);
  }
}

/** Places beyond those in use; each run moves them on. */
let place = 30;

async function newAddresses({ cluster, fault, heal, soon }: MachinesStage): Promise<void> {
  const names = ["cp-1", "cp-2", "cp-3", "worker-1"];
  await cluster.kubectl("cp-1", "create", "configmap", "before");
  await fault("power cut of everything", () => Promise.all(names.map((name) => cluster.cut(name))));
  await heal("everything boots, each with another address", async () => {
    for (const name of names) await cluster.act("move", name, String(place++));
  });
  await soon(
    "what was there before",
    async () => (await cluster.kubectl("cp-1", "get", "configmap", "before")) !== undefined,
  );
}

/** Nothing fails. Pods come and go beside the writer, and the runner requires that no alert is sent. */
async function calm({ cluster, sleep, timeFor, violation }: MachinesStage): Promise<void> {
  await cluster.kubectl("cp-2", "create", "deployment", "load", "--image=load", "--replicas=0");
  do {
    for (const replicas of [40, 0]) {
      await cluster.kubectl("cp-2", "scale", "deployment/load", `--replicas=${replicas}`);
      if ((await cluster.kubectl("cp-3", "rollout", "status", "deployment/load")) === undefined)
        violation("load", `the Deployment did not reach ${replicas} pods`);
      await sleep(settleMs);
    }
  } while (timeFor(0));
  await cluster.kubectl("cp-2", "delete", "deployment/load");
}

const cases: readonly (Omit<MachinesScenario, "starts" | "seconds"> & { readonly seconds?: number })[] = [
  {
    name: "machines-calm",
    fault: "none; a Deployment scales up and down all the time",
    invariant: "no alert is sent, and there is no incident",
    objectiveMs: undefined,
    objective: "none",
    measures: "writes",
    writer: "worker-1",
    seconds: 120,
    run: calm,
  },
  {
    name: "machine-power-cut",
    fault: "two control-plane machines lose power, one after the other, and boot",
    invariant: "a writer on the third machine notices nothing",
    objectiveMs: 1_000,
    objective: gap,
    measures: "writes",
    writer: "cp-2",
    run: cutAndBoot,
  },
  {
    name: "machine-lost",
    fault: "a control-plane machine is lost with its disk; another one joins under its name",
    invariant: "a writer elsewhere notices nothing; there are three voters again",
    objectiveMs: 1_000,
    objective: gap,
    measures: "writes",
    writer: "cp-2",
    run: lostForGood,
  },
  {
    name: "machines-each-replaced",
    fault: "each control-plane machine is lost with its disk, one after the other, and another one takes its name",
    invariant: "a writer on a worker continues; no acknowledged write is missing",
    objectiveMs: 1_000,
    objective: gap,
    measures: "writes",
    writer: "worker-1",
    mayFail: true,
    run: eachReplaced,
  },
  {
    name: "machine-unplugged",
    fault: "a control-plane machine has no network for twenty seconds",
    invariant: "a writer elsewhere notices nothing",
    objectiveMs: 1_000,
    objective: gap,
    measures: "writes",
    writer: "cp-2",
    run: unplugged,
  },
  {
    name: "machine-away-for-long",
    fault: "a control-plane machine is off until the log entries that it needs are compacted",
    invariant: "it catches up by itself",
    objectiveMs: 1_000,
    objective: gap,
    measures: "writes",
    writer: "cp-1",
    run: awayForLong,
  },
  {
    name: "machine-clocks",
    fault: "the clocks of two control-plane machines are wrong by an hour, in both directions",
    invariant: "nodes stay ready, and writes continue",
    objectiveMs: 1_000,
    objective: gap,
    measures: "writes",
    writer: "cp-1",
    run: wrongClocks,
  },
  {
    name: "machines-new-addresses",
    fault: "all machines lose power at once, and come back with other addresses",
    invariant: "they find each other; nothing is lost",
    objectiveMs: 120_000,
    objective: untilAll,
    measures: "recovery",
    run: newAddresses,
  },
  {
    name: "machines-majority-lost",
    fault: "two of three control-plane machines are lost with their disks",
    invariant:
      "nothing is acknowledged without a quorum; the survivor can be forced into a new cluster with all its data",
    objectiveMs: 120_000,
    objective: untilAll,
    measures: "recovery",
    run: quorumLost,
  },
];

export const machineScenarios: readonly MachinesScenario[] = cases.map((each) => ({
  seconds: 0,
  ...each,
  starts: "machines",
}));
