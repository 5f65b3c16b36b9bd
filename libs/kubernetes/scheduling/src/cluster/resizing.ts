// What a pod reserves while it is resized in place, when its spec and what its node has granted differ.
import {
  compareQuantity,
  jsonEqual,
  quantityOf,
  type Container,
  type ContainerStatus,
  type Pod,
  type PodSpec,
} from "@keelson/api";

type Requests = NonNullable<ContainerStatus["allocatedResources"]>;

/**
 * The pod's spec, with the larger of each container's wanted and granted requests. A resize that the node has found
 * infeasible will never happen, so only what is granted counts then.
 */
export function reservedSpec({ spec, status }: Pod): PodSpec | undefined {
  const statuses = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])];
  if (spec === undefined || statuses.length === 0) return spec;
  const isInfeasible = status?.conditions?.some(
    ({ type, reason }) => type === "PodResizePending" && reason === "Infeasible",
  );
  const reserved = (container: Container): Container => {
    const wanted = container.resources?.requests;
    const found = statuses.find(({ name }) => name === container.name);
    const granted = [found?.allocatedResources, found?.resources?.requests].filter((one) => one !== undefined);
    if (granted.every((one) => jsonEqual(one, wanted ?? {}))) return container;
    const requests = largest(isInfeasible === true ? granted : [wanted ?? {}, ...granted]);
    return { ...container, resources: { ...container.resources, requests } };
  };
  return { ...spec, containers: spec.containers.map(reserved), initContainers: spec.initContainers?.map(reserved) };
}

/** Whether the two versions of a pod reserve the same. */
export function reservesSame(before: Pod, after: Pod): boolean {
  const resourcesOf = (pod: Pod): unknown => {
    const spec = reservedSpec(pod);
    const containers = [...(spec?.containers ?? []), ...(spec?.initContainers ?? [])];
    return [spec?.resources, ...containers.map(({ resources }) => resources)];
  };
  return jsonEqual(resourcesOf(before), resourcesOf(after));
}

function largest(lists: readonly Requests[]): Requests {
  const ascending = lists
    .flatMap((list) => Object.entries(list))
    .sort(([, a], [, b]) => compareQuantity(quantityOf(a), quantityOf(b)));
  return Object.fromEntries(ascending);
}
