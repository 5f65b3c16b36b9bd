// Caveats about autoscalers: those of pods did not run, and those of nodes had a stand-in.
import { resources } from "@keelson/api";
import { counted } from "@keelson/base";
import { addedNodesMax, nodeProvisionMs } from "../limits.ts";
import { idOf, refOf } from "../names.ts";
import type { Caveat, ObjectRef } from "../report.ts";
import { canSchedule } from "../simulation/control-plane.ts";
import type { Simulation } from "../simulation/simulate.ts";
import { listed, nameOf } from "../wording.ts";
import { about, notKnown, when } from "./caveat-phrases.ts";

type Facts = { readonly simulation: Simulation; readonly touched: readonly ObjectRef[]; readonly hasPending: boolean };

/** Returns what autoscalers may change about the outcome. */
export function autoscaling(facts: Facts): readonly Caveat[] {
  return [...podAutoscalers(facts), ...nodeAutoscalers(facts)];
}

function podAutoscalers({ simulation: { after }, touched }: Facts): readonly Caveat[] {
  const targets = new Set(touched.map(({ kind, namespace, name }) => `${namespace}/${kind}/${name}`));
  const ids = new Set(touched.map(idOf));
  const type = resources.horizontalpodautoscalers;
  const autoscalers = [...after.state.of(type).values()]
    .filter((one) => {
      const { kind, name } = one.spec?.scaleTargetRef ?? {};
      return ids.has(idOf(refOf(type, one))) || targets.has(`${one.metadata.namespace}/${kind}/${name}`);
    })
    .map((one) => nameOf(refOf(type, one)));
  return about(autoscalers, "autoscaler", "These autoscalers did not run, and may change the replicas");
}

function nodeAutoscalers({
  simulation: { nodeGroups, addedNodes, scenario, after },
  hasPending,
}: Facts): readonly Caveat[] {
  const lacksNodes =
    hasPending &&
    canSchedule(scenario.snapshot) &&
    after.state
      .of(resources.pods)
      .values()
      .some(({ spec }) => !spec?.nodeName);
  if (nodeGroups.length === 0)
    return when(
      lacksNodes,
      "autoscaler",
      "No nodes were added: the cluster shows no sign of cluster-autoscaler or Karpenter.",
    );
  const growth = [...Map.groupBy(addedNodes, ({ group }) => group)].map(([{ autoscaler, name }, nodes]): Caveat => {
    const wait = `Pods wait for that, about ${counted(nodeProvisionMs / 60_000, "minute")} if the cloud has the capacity.`;
    return {
      topic: "autoscaler",
      message: `${autoscaler} would add ${counted(nodes.length, "node")} to ${name}. ${wait}`,
    };
  });
  const why =
    addedNodes.length >= addedNodesMax
      ? `the simulation adds at most ${addedNodesMax}`
      : `none of ${listed(nodeGroups.map(({ name }) => name))} has a node that fits them within its limit. Groups without nodes are seen only for Karpenter`;
  const autoscalers = listed(nodeGroups.map(({ autoscaler }) => autoscaler));
  return [
    ...notKnown(growth),
    ...when(lacksNodes, "autoscaler", `${autoscalers} would add no node for the Pending pods: ${why}.`),
  ];
}
