// What follows a cycle that found no node: chooses victims, nominates the pod to their node, and deletes them.
import { resources, type Pod, type PodDisruptionBudget } from "@keelson/api";
import type { Informers } from "@keelson/control";
import {
  choosePreemption,
  type ClusterCache,
  type Decision,
  type PodInfo,
  preemptionCandidates,
  type SchedulingProfile,
  unschedulableMessage,
} from "@keelson/scheduling";
import { type BinderWorld, evictVictims } from "./binder.ts";
import { askAboutVictims, type Consultation } from "./extenders.ts";

export type Unschedulable = Decision & { readonly kind: "unschedulable" };

export type PreemptorWorld = Consultation & {
  readonly binder: BinderWorld;
  readonly cache: ClusterCache;
  readonly informers: Informers;
  readonly profile: SchedulingProfile;
  /** False once the pod has been deleted or bound. */
  readonly isPending: () => boolean;
};

/** Returns the pod's message and nominated node. Call it in the turn of the decision, whose rejections it reads. */
export async function preempt(
  world: PreemptorWorld,
  { nodes, rejections }: Unschedulable,
): Promise<{ readonly message: string; readonly nominated: string }> {
  const { binder, cache, informers, logger, pod, profile } = world;
  const say = (preemption: string | undefined): string => unschedulableMessage(nodes, rejections, preemption);
  if (profile.preempts === false) return { message: say(undefined), nominated: "" };
  const podsOn = (node: string): readonly PodInfo[] => [...(cache.node(node)?.pods.values() ?? [])];
  const nominated = pod.pod.status?.nominatedNodeName ?? "";
  // Do not wait for a nominated node that can no longer help, for example because its kubelet died.
  const helps = nominated !== "" && rejections.get(nominated)?.resolvable === true;
  if (helps && podsOn(nominated).some((one) => one.terminating && one.priority < pod.priority && isVictim(one.pod)))
    return { message: say("not eligible due to terminating pod on the nominated node."), nominated };
  const budgets = informers.of<PodDisruptionBudget>(resources.poddisruptionbudgets).list();
  const input = { view: cache, pod, rejections, profile, budgets };
  let candidates = preemptionCandidates(input);
  if (world.extenders.length > 0) {
    const accepted = await askAboutVictims(world, candidates, podsOn);
    candidates = world.isPending() ? accepted : [];
  }
  const preemption = choosePreemption(input, candidates);
  if (preemption.kind === "none") {
    cache.promises.withdraw(pod.key);
    return { message: say(preemption.message), nominated: "" };
  }
  cache.promises.promise(pod, preemption.node);
  logger.log("info", "preempting", { pod: pod.key, node: preemption.node, why: preemption.why });
  await evictVictims(binder, preemption.victims, pod, preemption.node);
  const found = `found a potential placement for pod on node ${preemption.node}`;
  return { message: say(`${found}, preempting ${preemption.victims.length} victims`), nominated: preemption.node };
}

/** Whether the pod was preempted, rather than terminating for another reason, which could take indefinitely. */
function isVictim({ status }: Pod): boolean {
  return (status?.conditions ?? []).some(
    ({ type, reason }) => type === "DisruptionTarget" && reason === "PreemptionByScheduler",
  );
}
