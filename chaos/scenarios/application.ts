// Faults of machines and of the network between them, as the users of an application see them.
import { setTimeout as sleep } from "node:timers/promises";
import { becomes } from "../becomes.ts";
import { type ApplicationCluster, floatingIp, startLimitMs } from "../cluster/application-cluster.ts";
import type { ApplicationScenario, ApplicationStage, Outage } from "../contract.ts";
import { dropBetween, repairNetwork } from "../faults/machine-network.ts";
import { type PathGroup, pathGroupsOf } from "../traffic/application-clients.ts";

const workers = ["worker-1", "worker-2"] as const;
const machines = ["cp-1", "cp-2", "cp-3", ...workers];

/**
 * The first fault of each kind lasts until the control plane has reacted too, which must not make a path fail again. The
 * others last until their alert is due.
 */
const observeMsMin = { first: 60_000, later: 15_000 } as const;
/** How long a machine that reboots is off. */
const offMs = 8_000;
const roundMs = 70_000;

type Fault = Omit<Outage, "observeMsMin" | "paths">;

/** Measures the fault that `next` returns for each round, once for each group of paths. */
function repeated(next: (cluster: ApplicationCluster, round: number) => Fault | Promise<Fault>) {
  return async ({ cluster, measure, timeFor }: ApplicationStage): Promise<void> => {
    const seen = new Set<string>();
    const tryRound = async (round: number, paths: PathGroup): Promise<boolean> => {
      const fault = await next(cluster, round);
      const key = `${fault.kind} ${paths}`;
      const observeMs = seen.has(key) ? observeMsMin.later : observeMsMin.first;
      const label = `${fault.label}, for the ${paths} paths`;
      const isMeasured = await measure({ ...fault, label, paths, observeMsMin: observeMs });
      if (isMeasured) seen.add(key);
      return isMeasured;
    };
    let round = 0;
    do {
      const own = round++;
      for (const paths of pathGroupsOf(cluster))
        if (!(await becomes(() => tryRound(own, paths), startLimitMs)))
          throw new Error("the cluster does not hold still");
    } while (timeFor(roundMs));
  };
}

/**
 * To the others this is a power cut: the machine sends nothing more, not even a reset. Its processes are frozen instead of
 * killed, so that it is back within seconds.
 */
function powerCut({ lab }: ApplicationCluster, lost: string): Fault {
  // A worker, and a control plane, which also serves the Ingress and the API.
  const observers = ["worker-", "cp-"].map((role) => machines.find((name) => name.startsWith(role) && name !== lost));
  return {
    kind: lost.startsWith("cp-") ? "control plane" : "worker",
    label: `power cut of ${lost}`,
    lost,
    observers: observers.map((name = "") => [name, lost]),
    begin: () => lab.freeze(lost),
    end: () => lab.restorePower(lost),
  };
}

/** Workers and control planes take turns, because a node that is lost again soon after its return is avoided for longer. */
function cutInTurn(cluster: ApplicationCluster, round: number): Fault | Promise<Fault> {
  return round % 2 === 0 ? powerCut(cluster, workers[(round / 2) % workers.length] ?? "") : cutLeader(cluster);
}

/** The worst case: the machine that holds the floating IP is made the store's leader. */
async function cutLeader(cluster: ApplicationCluster): Promise<Fault> {
  let lost = "";
  const hasBothRoles = async (): Promise<boolean> =>
    (await cluster.storeLeader()) === lost && (await cluster.holders()).get(floatingIp) === lost;
  const gatherRoles = async (): Promise<boolean> => {
    lost = (await cluster.holders()).get(floatingIp) ?? "";
    await cluster.moveStoreLeader(lost);
    return hasBothRoles();
  };
  if (!(await becomes(gatherRoles, startLimitMs))) throw new Error("the floating IP's holder did not become leader");
  return { ...powerCut(cluster, lost), isIntended: hasBothRoles };
}

/** The machine is back before its Node is NotReady, so the API lists its pods all the time, also while they do not run. */
function rebootWorker(cluster: ApplicationCluster, round: number): Fault {
  const { lab } = cluster;
  const lost = workers[round % workers.length] ?? "";
  const begin = async (): Promise<void> => {
    await lab.freeze(lost);
    await sleep(offMs);
    // Removing the frozen machine takes CPU time, which the others need during their failover.
    await lab.act("cut", lost);
    await lab.act("boot", lost);
    await lab.awaitProcesses(lost);
  };
  return { ...powerCut(cluster, lost), label: `power cut and boot of ${lost}`, begin, end: () => Promise.resolve() };
}

function partition(ways: "one-way" | "two-way", pair: readonly [string, string] = workers) {
  return ({ lab }: ApplicationCluster, round: number): Fault => {
    const [from, to] = round % 2 === 0 ? pair : ([pair[1], pair[0]] as const);
    const both = [
      [from, to],
      [to, from],
    ] as const;
    return {
      kind: ways,
      label: ways === "one-way" ? `nothing from ${from} arrives at ${to}` : `${from} and ${to} lose each other`,
      lost: undefined,
      observers: both,
      bystander: machines.findLast((name) => !pair.includes(name)) ?? "",
      begin: () => dropBetween(lab, ways === "one-way" ? both.slice(0, 1) : both),
      end: () => repairNetwork(lab),
    };
  };
}

type Case = Pick<ApplicationScenario, "name" | "fault" | "run"> &
  Partial<Pick<ApplicationScenario, "machines" | "seconds">>;

const cases: readonly Case[] = [
  {
    name: "application-power-cuts",
    fault: "a worker, and the control plane that leads the store and holds the floating IP, lose power in turn",
    // The first rounds of both kinds take this long.
    seconds: 480,
    run: repeated(cutInTurn),
  },
  {
    name: "application-partition",
    fault: "two workers lose each other, and both still reach the API servers",
    run: repeated(partition("two-way")),
  },
  {
    name: "application-one-way-partition",
    fault: "one worker's packets do not arrive at another, and both still reach the API servers",
    run: repeated(partition("one-way")),
  },
  {
    name: "application-dns-partition",
    fault: "a worker and a control plane lose each other, whose DNS server also answers the other nodes",
    run: repeated(partition("two-way", ["cp-3", workers[1]])),
  },
  {
    name: "application-worker-reboots",
    fault: "a worker loses power, and boots before its Node is NotReady",
    // Beside three control planes on two cores, a boot leaves the API server too little CPU time to answer.
    machines: ["cp-1", ...workers],
    run: repeated(rebootWorker),
  },
];

export const applicationScenarios: readonly ApplicationScenario[] = cases.map((each) => ({
  machines,
  seconds: 240,
  ...each,
  starts: "application",
  invariant: "every way to the application recovers while the fault lasts",
  objectiveMs: 3_000,
  objective: "from the fault to the last failed new connection, on each path; 5 s where an address must move",
}));
