// Extended resources that a DeviceClass provides. On a node that does not advertise such a resource itself, the pod's
// requests for it become one ResourceClaim, which the scheduler creates and allocates like any other.
import {
  type Container,
  type ContainerExtendedResourceRequest,
  type DeviceClass,
  type DeviceRequest,
  extendedClaimAnnotation,
  type Node,
  type ResourceResourceClaim as ResourceClaim,
} from "@keelson/api";
import { fnv32Text } from "@keelson/base";
import { amountsOf } from "../cluster/amounts.ts";
import type { DeviceSupply, PodInfo, PodNeeds } from "../cluster/pod-info.ts";
import type { DeviceView } from "./device-view.ts";
import { NodeDevices } from "./pools.ts";

/** By extended resource. */
export type ResourceClasses = ReadonlyMap<string, DeviceClass>;

/** The requests of a pod's claim, and which container uses which of them. */
export type ExtendedRequests = {
  readonly requests: readonly DeviceRequest[];
  readonly mappings: readonly ContainerExtendedResourceRequest[];
};

type Request = { readonly name: string; readonly count: number };

const noClasses: ResourceClasses = new Map();

/** The resources that the pod requests and that some class provides. */
export function resourceClassesOf({ request }: Pick<PodNeeds, "request">, view?: DeviceView): ResourceClasses {
  if (request.scalars.size === 0) return noClasses;
  const classes = new Map<string, DeviceClass>();
  for (const [resource, amount] of request.scalars) {
    const deviceClass = amount > 0 ? view?.classOfResource?.(resource) : undefined;
    if (deviceClass !== undefined) classes.set(resource, deviceClass);
  }
  return classes;
}

/** What the pod must claim on this node. A resource that the node advertises is left to its device plugin. */
export function extendedRequestsOn(node: Node, { pod }: PodInfo, classes: ResourceClasses): ExtendedRequests {
  const requests: DeviceRequest[] = [];
  const mappings: ContainerExtendedResourceRequest[] = [];
  const { initContainers = [], containers = [] } = pod.spec ?? {};
  const all = [...initContainers, ...containers];
  const advertised = amountsOf(node.status?.allocatable).scalars;
  for (const resourceName of [...classes.keys()].sort()) {
    if ((advertised.get(resourceName) ?? 0) > 0) continue;
    const deviceClassName = classes.get(resourceName)?.metadata.name ?? "";
    const byContainer = requestsByContainer(all, initContainers.length, resourceName);
    for (const [{ name: containerName }, used] of byContainer)
      mappings.push(...used.map(({ name }) => ({ containerName, resourceName, requestName: name })));
    for (const { name, count } of new Set([...byContainer.values()].flat()))
      requests.push({ name, exactly: { deviceClassName, allocationMode: "ExactCount", count } });
  }
  return { requests: requests.sort((a, b) => (a.name < b.name ? -1 : 1)), mappings };
}

/**
 * The requests that each container uses for one resource. Sidecars and regular containers have one each. An init container
 * has ended before later ones start, so it borrows theirs. What init containers need beyond that is one shared request.
 */
function requestsByContainer(
  containers: readonly Container[],
  initCount: number,
  resource: string,
): ReadonlyMap<Container, readonly Request[]> {
  const wishes = containers.flatMap((container, index) => {
    const asked = container.resources?.requests ?? {};
    const count = amountsOf(asked).scalars.get(resource) ?? 0;
    const name = `container-${index}-request-${Object.keys(asked).sort().indexOf(resource)}`;
    const isLasting = index >= initCount || container.restartPolicy === "Always";
    return count === 0 ? [] : [{ container, index, isLasting, name, count }];
  });
  const lasting = wishes.filter(({ isLasting }) => isLasting);
  const used = new Map(lasting.map((wish): [Container, Request[]] => [wish.container, [wish]]));
  const lacking: Request[][] = [];
  let shared: Request = { name: "", count: 0 };
  for (const { container, index, name, count } of wishes.filter(({ isLasting }) => !isLasting)) {
    const borrowed: Request[] = [];
    let missing = count;
    for (const later of lasting.filter((wish) => wish.index > index)) {
      if (missing <= 0) break;
      borrowed.push(later);
      missing -= later.count;
    }
    used.set(container, borrowed);
    if (missing > 0) lacking.push(borrowed);
    if (missing > shared.count) shared = { name, count: missing };
  }
  for (const borrowed of lacking) borrowed.push(shared);
  return used;
}

/**
 * The claim to create. It has no UID yet. Its name follows from the pod's UID, so that a create that is repeated after a
 * lost response cannot make a second one.
 */
export function newExtendedClaim({ name, namespace, uid }: PodInfo, requests: readonly DeviceRequest[]): ResourceClaim {
  const suffix = fnv32Text(uid).toString(36).padStart(5, "0").slice(-5);
  return {
    apiVersion: "resource.k8s.io/v1",
    kind: "ResourceClaim",
    metadata: {
      name: `${name}-extended-resources-`.slice(0, 63 - suffix.length) + suffix,
      namespace,
      annotations: { [extendedClaimAnnotation]: "true" },
      ownerReferences: [{ apiVersion: "v1", kind: "Pod", name, uid, controller: true }],
    },
    spec: { devices: { requests } },
  };
}

/** Whether the claim asks for exactly these devices. */
export function hasRequests({ spec }: ResourceClaim, requests: readonly DeviceRequest[]): boolean {
  const summary = (list: readonly DeviceRequest[]): string =>
    list.map(({ name, exactly }) => [name, exactly?.deviceClassName, exactly?.count]).join();
  return summary(spec.devices.requests ?? []) === summary(requests);
}

/** The pod's needs with its `deviceResources`; the same object if it has none. */
export function withDeviceResources(needs: PodNeeds, view: DeviceView): PodNeeds {
  const classes = resourceClassesOf(needs, view);
  if (classes.size === 0) return needs;
  const supplies = [...classes].map(([name, one]) => [name, (node: Node) => supplyOn(node, one, view)] as const);
  return { ...needs, deviceResources: new Map(supplies) };
}

/** For scores, these devices stand in for the node's allocatable and requested amounts of the resource. */
function supplyOn(node: Node, { spec }: DeviceClass, view: DeviceView): DeviceSupply {
  const reached = new NodeDevices(node, view);
  const ofClass = reached.devices.filter(({ driver, device }) =>
    (spec.selectors ?? []).every(({ cel }) => view.selects(cel?.expression ?? "", driver, device) === true),
  );
  return { allocatable: ofClass.length, used: ofClass.filter((device) => reached.isInUse(device)).length };
}
