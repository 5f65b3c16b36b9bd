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
/** The status of a container or of a pod. */
type Granted = Pick<ContainerStatus, "allocatedResources" | "resources">;

/**
 * The pod's spec, with the larger of the wanted and the granted requests, for each container and at pod level. A resize that
 * the node has found infeasible will never happen, so only what is granted counts then.
 */
export function reservedSpec({ spec, status }: Pod): PodSpec | undefined {
  const statuses = [...(status?.containerStatuses ?? []), ...(status?.initContainerStatuses ?? [])];
  if (spec === undefined || statuses.length === 0) return spec;
  const isInfeasible = status?.conditions?.some(
    ({ type, reason }) => type === "PodResizePending" && reason === "Infeasible",
  );
  const reserved = <T extends Pick<Container, "resources">>(owner: T, found: Granted | undefined): T => {
    const wanted = owner.resources?.requests;
    const granted = [found?.allocatedResources, found?.resources?.requests].filter((one) => one !== undefined);
    if (granted.every((one) => jsonEqual(one, wanted ?? {}))) return owner;
    const requests = largest(isInfeasible === true ? granted : [wanted ?? {}, ...granted]);
    return { ...owner, resources: { ...owner.resources, requests } };
  };
  const ofContainer = (container: Container): Container =>
    reserved(
      container,
      statuses.find(({ name }) => name === container.name),
    );
  return {
    ...(spec.resources?.requests === undefined ? spec : reserved(spec, status)),
    containers: spec.containers.map(ofContainer),
    initContainers: spec.initContainers?.map(ofContainer),
  };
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
