// StatefulSet controller: reconciles on changes to the StatefulSet, its pods, claims and revisions.
import { resources, trigger, type ControllerSpec } from "@keelson/api";
import { orphanPods, orphanRevisions } from "../shared/indexes.ts";
import { ownedTrigger, podTrigger } from "../shared/triggers.ts";
import { claimsByPrefix, claimTrigger } from "./claims.ts";
import { planStatefulSet } from "./plan.ts";

export const statefulSetController: ControllerSpec = {
  name: "statefulset",
  component: "statefulset-controller",
  indexes: [orphanPods, orphanRevisions, claimsByPrefix],
  triggers: [
    trigger(resources.statefulsets, (change) => [change.key]),
    podTrigger(resources.statefulsets),
    claimTrigger,
    ownedTrigger(resources.controllerrevisions, resources.statefulsets),
  ],
  plan: planStatefulSet,
};
