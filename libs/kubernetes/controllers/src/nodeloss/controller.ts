// Node loss controller: reconciles a Node only while some node reports it as unreachable, or it still has that condition.
import { type ControllerSpec, resources, trigger, unreachableConditionOf } from "@keelson/api";
import { planNodeLoss } from "./plan.ts";
import { leasesByUnreachableNode, reportedBy } from "./testimony.ts";

export const nodeLossController: ControllerSpec = {
  name: "node-loss",
  component: "node-controller",
  indexes: [leasesByUnreachableNode],
  triggers: [
    trigger(resources.nodes, ({ key, object }) => (unreachableConditionOf(object) === undefined ? [] : [key])),
    trigger(resources.leases, ({ object, previous }) => [...reportedBy(previous), ...reportedBy(object)]),
  ],
  plan: planNodeLoss,
};
