// Node fence controller: reconciles a Node only while it has a fence, or seems lost and has pods that can be fenced.
import { type ControllerSpec, fenceAnnotations, type Node, resources, trigger, viewIndex } from "@keelson/api";
import { leasesByUnreachableNode } from "../nodeloss/testimony.ts";
import { podsByNode } from "../shared/indexes.ts";
import { planFence, seemsLost } from "./fence.ts";
import { resourcesOfMovability } from "./movable.ts";

const hasFence = (node: Node | undefined): boolean =>
  node?.metadata.annotations?.[fenceAnnotations.fence] !== undefined;

export const nodeFenceController: ControllerSpec = {
  name: "node-fence",
  component: "node-controller",
  indexes: [
    podsByNode,
    leasesByUnreachableNode,
    viewIndex(resources.nodes, "fence", (node) => (hasFence(node) ? [""] : [])),
  ],
  reads: [...resourcesOfMovability, resources.leases],
  triggers: [
    trigger(resources.nodes, ({ key, object, previous }, view) => {
      const annotations = object?.metadata.annotations;
      const isCandidate =
        object !== undefined && annotations?.[fenceAnnotations.lease] !== undefined && seemsLost(object);
      const hasNewConsents =
        annotations?.[fenceAnnotations.consents] !== previous?.metadata.annotations?.[fenceAnnotations.consents];
      const awaiting = hasNewConsents
        ? view.by(resources.nodes, "fence", "").map(({ metadata }) => metadata.name ?? "")
        : [];
      return isCandidate || hasFence(object) ? [key, ...awaiting] : awaiting;
    }),
    trigger(resources.pods, ({ object }, view) => {
      const nodeName = object?.spec?.nodeName;
      return nodeName !== undefined && hasFence(view.get(resources.nodes, nodeName)) ? [nodeName] : [];
    }),
  ],
  plan: planFence,
};
