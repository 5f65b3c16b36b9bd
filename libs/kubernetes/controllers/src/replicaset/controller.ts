// ReplicaSet controller: reconciles on changes to the ReplicaSet, its pods, and orphaned pods that it might adopt.
import {
  type Change,
  jsonEqual,
  keyOf,
  resources,
  trigger,
  type ControllerSpec,
  hasLabels,
  type Pod,
} from "@keelson/api";
import { orphanPods } from "../shared/indexes.ts";
import { controllerReferenceOf } from "../shared/owners.ts";
import { isActive, isStopping, podCondition } from "../shared/pods.ts";
import { ownersOfChange, podTrigger } from "../shared/triggers.ts";
import { yieldingPlan } from "../shared/yielding.ts";
import { planReplicaSet, planReplicationController } from "./plan.ts";

export const replicaSetController: ControllerSpec = {
  name: "replicaset",
  component: "replicaset-controller",
  indexes: [orphanPods],
  triggers: [
    trigger(resources.replicasets, (change) => [change.key]),
    trigger(resources.pods, (change, view) => (isRelevantChange(change) ? podsOwners.keys(change, view) : [])),
  ],
  ...yieldingPlan(planReplicaSet),
};

const podsOwners = podTrigger(resources.replicasets);

/** Only a pod's existence, readiness and ownership matter; being scheduled, for example, does not. */
function isRelevantChange(change: Change<Pod>): boolean {
  if (change.kind !== "updated") return true;
  const relevantFields = (pod: Pod): unknown => {
    const { uid, labels, ownerReferences } = pod.metadata;
    return [uid, labels, ownerReferences, isActive(pod), isStopping(pod), podCondition(pod, "Ready")];
  };
  return !jsonEqual(relevantFields(change.previous), relevantFields(change.object));
}

export const replicationController: ControllerSpec = {
  name: "replicationcontroller",
  component: "replication-controller",
  indexes: [orphanPods],
  triggers: [
    trigger(resources.replicationcontrollers, (change) => [change.key]),
    trigger(resources.pods, (change, view) => {
      const orphan =
        change.object !== undefined && controllerReferenceOf(change.object) === undefined ? change.object : undefined;
      const adopters =
        orphan === undefined
          ? []
          : view
              .list(resources.replicationcontrollers, orphan.metadata.namespace ?? "")
              .filter(({ spec }) => spec?.selector !== undefined && hasLabels(orphan.metadata.labels, spec.selector));
      return [...ownersOfChange(resources.replicationcontrollers, change), ...adopters.map(keyOf)];
    }),
  ],
  ...yieldingPlan(planReplicationController),
};
