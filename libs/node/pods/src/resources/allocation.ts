// The resources that the node has granted to a pod and its containers. They differ from the spec while a resize is pending, and
// everything that the kubelet does for the pod, or counts against the node, goes by them.
import { jsonEqual, type Container, type Pod, type ResourceRequirements } from "@keelson/api";
import type { PodMemory } from "../memory.ts";
import { initContainers, mainContainers } from "../pod-spec.ts";
import { runningContainer, type RuntimePod } from "../runtime-view.ts";
import { largestResources, reportedPodResources } from "./pod-resources.ts";
import { actualPodResources, actualResources } from "./resize.ts";

/** By container name. The empty name stands for the pod-level resources. */
export type Allocation = ReadonlyMap<string, ResourceRequirements | undefined>;

const podLevel = "";

/** What the spec asks for. */
export function wantedAllocation(pod: Pod): Allocation {
  const all = [...initContainers(pod), ...mainContainers(pod), { name: podLevel, resources: pod.spec?.resources }];
  return new Map(all.map(({ name, resources }) => [name, resources]));
}

/** What an earlier kubelet granted, according to the status. Empty for a pod that has not run. */
export function reportedAllocation(pod: Pod): Allocation {
  const { initContainerStatuses = [], containerStatuses = [] } = pod.status ?? {};
  const statuses = [
    ...initContainerStatuses,
    ...containerStatuses,
    { name: podLevel, resources: reportedPodResources(pod) },
  ];
  const known = statuses.filter(({ resources }) => Object.keys(resources ?? {}).length > 0);
  return new Map(known.map(({ name, resources }) => [name, resources]));
}

/** What the running containers have now. Until all are resized, the pod has the larger of its old and new amounts. */
export function actualAllocation(runtime: RuntimePod, memory: PodMemory): Allocation {
  const running = runtime.containers.flatMap(({ name }) => runningContainer(runtime, name) ?? []);
  const known = running.map((run) => [run.name, actualResources(memory, run)] as const);
  const wholes = running.flatMap((run) => actualPodResources(memory, run) ?? []);
  if (wholes.length > 0) known.push([podLevel, largestResources(wholes)]);
  return new Map(known.filter(([, resources]) => resources !== undefined));
}

/** The pod with these resources in its spec; the same object if it has them already. */
export function withAllocation(pod: Pod, allocation: Allocation): Pod {
  const differs = ({ name, resources }: Pick<Container, "name" | "resources">): boolean =>
    allocation.has(name) && !jsonEqual(allocation.get(name) ?? {}, resources ?? {});
  const wholeDiffers = differs({ name: podLevel, resources: pod.spec?.resources });
  if (pod.spec === undefined || !(wholeDiffers || [...initContainers(pod), ...mainContainers(pod)].some(differs)))
    return pod;
  const granted = (container: Container): Container =>
    differs(container) ? { ...container, resources: allocation.get(container.name) ?? {} } : container;
  const containers = { initContainers: initContainers(pod).map(granted), containers: mainContainers(pod).map(granted) };
  return { ...pod, spec: { ...pod.spec, ...containers, ...(wholeDiffers && { resources: allocation.get(podLevel) }) } };
}
