// Lost node eviction controller: reconciles a lost Node when it changes, and when a pod is bound to it.
import { type ControllerSpec, isNodeLost, resources, trigger } from "@keelson/api";
import { leasesByUnreachableNode } from "../nodeloss/testimony.ts";
import { podsByNode } from "../shared/indexes.ts";
import { planLostNodeEviction } from "./eviction.ts";
import { resourcesOfMovability } from "./movable.ts";

export const lostNodeEvictionController: ControllerSpec = {
  name: "lost-node-eviction",
  component: "node-controller",
  indexes: [podsByNode, leasesByUnreachableNode],
  reads: [...resourcesOfMovability, resources.deployments, resources.leases],
  triggers: [
    trigger(resources.nodes, ({ key, object }) => (isNodeLost(object) ? [key] : [])),
    trigger(resources.pods, ({ object }, view) => {
      const nodeName = object?.spec?.nodeName;
      return nodeName !== undefined && isNodeLost(view.get(resources.nodes, nodeName)) ? [nodeName] : [];
    }),
  ],
  plan: planLostNodeEviction,
};
