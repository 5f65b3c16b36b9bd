// One simulation of a scenario. The copy first comes to rest, so that whatever would happen anyway has happened. Then the
// change is made, and the copy comes to rest again. The difference between the two states is the change's doing.
import { childAt, type KubeObject, numberAt, objectsAt, type Pod, stringAt } from "@keelson/api";
import { type NodeGroup, nodeGroupsOf } from "../cluster/node-groups.ts";
import type { Scenario } from "../cluster/scenario.ts";
import { quietMs, quietMsMax, writesAfterMax, writesBeforeMax } from "../limits.ts";
import { startComponents } from "./components.ts";
import { Copy } from "./copy.ts";
import { type RefusedEviction, startDrain } from "./drain.ts";
import { followEndpoints, type Gaps } from "./endpoint-gaps.ts";
import { assumeGenerated, type Generated } from "./generated-objects.ts";
import { probeDelayMs } from "./kubelets.ts";
import { type AddedNode, startNodeAutoscaler } from "./node-autoscaler.ts";
import type { State } from "./object-log.ts";
import type { RefusedCreate } from "./refused-creates.ts";
import { type Replayed, replayWrites } from "./replay-writes.ts";

export type Rest = {
  readonly state: State;
  /** False if a limit stopped the simulation first. */
  readonly isAtRest: boolean;
  readonly refusedCreates: readonly RefusedCreate[];
  /** Why a pod on a node does not start, by UID. */
  readonly obstacles: ReadonlyMap<string, string>;
};

export type Simulation = Gaps & {
  readonly scenario: Scenario;
  readonly copied: State;
  readonly before: Rest;
  readonly after: Rest;
  readonly replayed: readonly Replayed[];
  readonly refusedEvictions: readonly RefusedEviction[];
  readonly generated: readonly Generated[];
  readonly nodeGroups: readonly NodeGroup[];
  readonly addedNodes: readonly AddedNode[];
  /** The wall time of the virtual clock when the copy had come to rest after the change. */
  readonly endMs: number;
  /** UIDs of pods that fail because their predecessors did. */
  readonly assumedFailing: ReadonlySet<string>;
  /** Objects copied and writes made. */
  readonly work: number;
};

/** With `shufflesPods`, the new pods of a change of several objects are scheduled in a random order instead of that of the writes. */
export async function simulate(scenario: Scenario, seed: string, { shufflesPods = false } = {}): Promise<Simulation> {
  const copy = new Copy(scenario.snapshot, seed);
  try {
    await copy.load();
    return await run(copy, scenario, shufflesPods);
  } finally {
    await copy.stop();
  }
}

async function run(copy: Copy, scenario: Scenario, shufflesPods: boolean): Promise<Simulation> {
  const { snapshot, writes, drain, lostNodes, quorumLoss } = scenario;
  const { clock, log } = copy;
  const copied = log.state();
  const objects = [
    ...[...snapshot.collections.values()].flatMap((collection) => [...collection.objects.values()]),
    ...writes.flatMap(({ wanted }) => wanted ?? []),
  ];
  const schedulerNames = new Set(objects.flatMap((one) => stringAt(podSpecOf(one), "schedulerName") || []));
  const { kubelets, creates, order, controlPlane } = await startComponents(copy, snapshot, schedulerNames);
  const waitMs = Math.min(quietMsMax, quietMs + objects.reduce((longest, one) => Math.max(longest, delayMsIn(one)), 0));
  const comeToRest = async (writesMax: number): Promise<Rest> => ({
    isAtRest: await copy.comeToRest(waitMs, writesMax),
    state: log.state(),
    refusedCreates: creates.since(clock.monoMs() - quietMs / 2),
    obstacles: new Map(kubelets.obstacles),
  });
  const before = await comeToRest(writesBeforeMax);
  const gaps = followEndpoints(copy, lostNodes);
  const nodeGroups = nodeGroupsOf(snapshot);
  const addedNodes = startNodeAutoscaler(copy, nodeGroups, lostNodes);
  if (shufflesPods && writes.length > 1) order.shuffle();
  const replayed = await replayWrites(copy, snapshot, writes);
  const generated = await assumeGenerated(copy, scenario);
  const evictions = drain && (await startDrain(copy, drain));
  const stopsControlPlane = lostNodes.size > 0 && quorumLoss !== undefined;
  if (stopsControlPlane) await controlPlane.stop();
  if (lostNodes.size > 0) await kubelets.lose(lostNodes);
  if (stopsControlPlane) await kubelets.markLostPods();
  // What never came to rest will use up any limit.
  const after = await comeToRest(before.isAtRest ? writesAfterMax : writesBeforeMax);
  const { assumedFailing } = kubelets;
  const refusedEvictions = [...(evictions?.values() ?? [])];
  return {
    scenario,
    copied,
    before,
    after,
    replayed,
    refusedEvictions,
    ...gaps(),
    generated,
    nodeGroups,
    addedNodes,
    endMs: clock.wallMs(),
    assumedFailing,
    work: log.revision,
  };
}

function podSpecOf(object: KubeObject) {
  return object.kind === "Pod" ? childAt(object, "spec") : childAt(object, "spec", "template", "spec");
}

/** The longest time for which an object can delay the next step, as far as `quietMs` does not cover it. */
function delayMsIn(object: KubeObject): number {
  const spec = podSpecOf(object);
  if (spec === undefined) return 0;
  const tolerated = objectsAt(spec, "tolerations").map(
    (toleration) => (numberAt(toleration, "tolerationSeconds") ?? 0) - 300,
  );
  const seconds = Math.max(numberAt(object, "spec", "minReadySeconds") ?? 0, ...tolerated);
  return Math.max(seconds * 1000, probeDelayMs({ spec } as Pick<Pod, "spec">));
}
