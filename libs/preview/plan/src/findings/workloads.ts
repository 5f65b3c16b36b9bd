// Groups pods by the workload that a person would name. The names of new pods are random, so findings never use them.
import { controllerOf, type KubeObject, objectKey, type Pod, resources, type ResourceType } from "@keelson/api";
import { groupOf } from "../cluster/snapshot.ts";
import { idOf, refOf } from "../names.ts";
import type { ObjectRef } from "../report.ts";
import type { Simulation } from "../simulation/simulate.ts";

/** The pods of one workload: in the cluster, in the copy at rest, and after the change. */
export type Workload = { readonly object: ObjectRef } & Record<"copied" | "before" | "after", Pod[]>;

export function workloadsOf(simulation: Simulation): readonly Workload[] {
  const workloads = new Map<string, Workload>();
  const byController = new Map<string | undefined, Workload>();
  const states = { copied: simulation.copied, before: simulation.before.state, after: simulation.after.state };
  const find = (pod: Pod): Workload => {
    const object = workloadOf(simulation, resources.pods, pod);
    const workload = workloads.get(idOf(object)) ?? { object, copied: [], before: [], after: [] };
    workloads.set(idOf(object), workload);
    return workload;
  };
  for (const moment of ["copied", "before", "after"] as const)
    for (const pod of states[moment].of(resources.pods).values()) {
      const { uid } = controllerOf(pod) ?? pod.metadata;
      const workload = byController.get(uid) ?? find(pod);
      byController.set(uid, workload);
      workload[moment].push(pod);
    }
  return [...workloads.values()];
}

/** The object's controller, or the Deployment of that. An object without one, and a static pod, stands for itself. */
export function workloadOf(simulation: Simulation, type: ResourceType, object: KubeObject): ObjectRef {
  const owner = controllerOf(object);
  if (owner === undefined || owner.kind === "Node") return refOf(type, object);
  const { namespace = "" } = object.metadata;
  const key = objectKey(namespace, owner.name);
  const states = [simulation.after.state, simulation.before.state, simulation.copied];
  const set =
    owner.kind === "ReplicaSet"
      ? states.map((state) => state.of(resources.replicasets).get(key)).find(Boolean)
      : undefined;
  const parent = set && controllerOf(set);
  const { apiVersion, kind, name } = parent ?? owner;
  const sameKind = simulation.scenario.snapshot.discovery.resources.filter((one) => one.kind === kind);
  const served = sameKind.find(({ group }) => group === groupOf(apiVersion)) ?? sameKind[0];
  return served ? refOf(served, { metadata: { namespace, name } }) : { resource: "", kind, namespace, name };
}
