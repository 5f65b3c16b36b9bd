// Runs one seed of the failover world: the workloads start, faults strike, and after they are healed the cluster must be
// whole again, with nothing of a loss or a fence left on its Nodes.
import { fenceLeaseOf, fenceOf, type Node, resources, unreachableConditionOf } from "@keelson/api";
import { createInformers, type Informers } from "@keelson/control";
import { silentTelemetry } from "@keelson/sim";
import { pass, runWorld, type WorldResult } from "../run-world.ts";
import { SimContext } from "../store/context.ts";
import type { SeedHow } from "../worlds.ts";
import { ControlPlane } from "./control-plane.ts";
import { Faults } from "./faults.ts";
import { type FailoverContext, Host } from "./host.ts";
import { Judge } from "./judge.ts";
import { Machine } from "./machine.ts";
import { Network } from "./network.ts";
import { type FailoverOptions, faultKinds, generateFailoverOptions } from "./options.ts";
import { createObjects } from "./workloads.ts";

/** What a large batch of seeds must have produced. */
export const failoverDimensions: readonly string[] = [
  ...faultKinds.map((kind) => `fault ${kind}`),
  ...["fences of a running machine", "fences of a stopped machine", "fences withdrawn"],
  ...["identities taken over", "volumes taken over", "requests served after their timeout"],
  ...["event NodeLost", "event FencePaused", "event FailoverWithheld"],
];

const tickMs = 100;
/** For the start, and for the recovery from all faults. */
const livenessMs = 120_000;
/** From a single loss until the workloads are whole without that machine, also if a new leader has to start first. */
const failoverMs = 15_000;

export function runFailoverSeed(seed: number, how: SeedHow = { narrowed: {} }): Promise<WorldResult<FailoverOptions>> {
  const options = { ...generateFailoverOptions(seed), ...how.narrowed };
  const tell = how.tell ?? (() => undefined);
  return runWorld({
    seed: `failover-${seed}`,
    options,
    contextOf: (parts) => new SimContext(options, { ...parts, tell }),
    live,
  });
}

async function live(context: FailoverContext): Promise<void> {
  const { options, prng, scheduler } = context;
  const { faults, judge, machines, truth } = startCluster(context);
  const until = async (what: string, limitMs: number, isDone: () => boolean): Promise<void> => {
    const deadlineMs = scheduler.nowMs + limitMs;
    while (!scheduler.stopped && !isDone()) {
      if (scheduler.nowMs >= deadlineMs) return context.violation(`${what}: not within ${limitMs} ms`);
      await pass(context, scheduler.nowMs + 5 * tickMs);
    }
    context.story(what);
  };
  const isCalm = (): boolean => judge.isWhole() && truth.list(resources.nodes).every(isUntroubled);
  await until("the workloads run", livenessMs, isCalm);
  // The declarations and their witnesses follow.
  await pass(context, scheduler.nowMs + 2_000);

  if (options.plot === "single") {
    const victim = prng.pick(machines.filter(({ host }) => fenceLeaseOf(truth.get(resources.nodes, host.name))));
    faults.strike(prng.pick(["power-cut", "one-way-cut", "paused-machine"] as const), victim, livenessMs);
    await until(`the workloads are whole without ${victim.host.name}`, failoverMs, () => judge.isWhole(victim.host));
  } else {
    faults.start();
    await pass(context, scheduler.nowMs + options.safetyMs);
    // Faults that outlast the grace period of a node are let run in some seeds.
    if (prng.chance(0.25)) await pass(context, scheduler.nowMs + 30_000);
  }
  faults.heal();
  await pass(context, scheduler.nowMs + (options.plot === "harmless" ? 15_000 : 1_000));
  await until("the cluster has recovered", livenessMs, isCalm);
  if (options.plot === "harmless" && judge.replaced > 0) context.violation("a harmless fault has replaced a pod");
}

function isUntroubled(node: Node): boolean {
  return (
    fenceOf(node) === undefined && unreachableConditionOf(node) === undefined && (node.spec?.taints ?? []).length === 0
  );
}

function startCluster(context: FailoverContext): {
  faults: Faults;
  judge: Judge;
  machines: readonly Machine[];
  truth: Informers;
} {
  const { controlPlanes, oldWorkers, workers } = context.options;
  const numbered = (prefix: string, length: number): string[] => Array.from({ length }, (_, i) => `${prefix}${i + 1}`);
  const hosts = [...numbered("cp", controlPlanes), ...numbered("w", workers)].map(
    (name, i) => new Host(context, name, i),
  );
  // The API server and the judge run outside the cluster, where no fault strikes.
  const outside = new Host(context, "outside", hosts.length).spawn("the API");
  const network = new Network(context, hosts.slice(0, controlPlanes), outside);
  const truth = createInformers({ ...outside, client: network.api, logger: silentTelemetry.logger });
  truth.of(resources.volumeattachments);
  const judge = new Judge(context, hosts, truth);
  const controlPlane = new ControlPlane(context, network, truth);
  const machines = hosts.map(
    (host, i) => new Machine({ context, network, hosts, host }, { isOld: i >= hosts.length - oldWorkers }),
  );
  const look = (): void => judge.look(controlPlane.attachedTo);
  outside.process.wake("work", 0, () =>
    outside.scope.run("cluster", async (scope) => {
      await createObjects(network.api, hosts);
      truth.start(scope);
      await truth.synced();
      for (const machine of machines) machine.start();
      while (!scope.stopped) {
        controlPlane.tick();
        look();
        await scope.sleep(tickMs);
      }
    }),
  );
  return { faults: new Faults({ context, network, machines, controlPlane, onResume: look }), judge, machines, truth };
}
