// Endpoints controller: maintains one Endpoints object per Service, with addresses grouped into subsets by port.
import {
  idlePlan,
  resources,
  trigger,
  type Action,
  type ControllerSpec,
  type EndpointAddress,
  type Endpoints,
  type EndpointSubset,
  type ObjectView,
  type Plan,
  type Service,
  type Yielding,
} from "@keelson/api";
import { endpointsMax } from "../limits.ts";
import { sameJson, stableJson } from "../shared/names.ts";
import {
  type Backend,
  backendIndexes,
  type BackendPort,
  backendsOf,
  portsOf,
  servicesOf,
  targetRef,
} from "../shared/service-endpoints.ts";
import { filterYielding, yieldingPlan } from "../shared/yielding.ts";
import { deleteVersion } from "../shared/update.ts";

const headlessLabel = "service.kubernetes.io/headless";
const overCapacityAnnotation = "endpoints.kubernetes.io/over-capacity";
const leaderAnnotation = "control-plane.alpha.kubernetes.io/leader";

export const endpointsController: ControllerSpec = {
  name: "endpoints",
  component: "endpoint-controller",
  indexes: backendIndexes,
  triggers: [
    trigger(resources.services, (change) => [change.key]),
    trigger(resources.pods, servicesOf),
    trigger(resources.endpoints, (change) =>
      change.kind === "updated" ? [change.key] : change.kind === "deleted" ? [change.key] : [],
    ),
  ],
  ...yieldingPlan(planEndpoints),
};

/** Reconciles one Service. */
function* planEndpoints(view: ObjectView, key: string): Yielding<Plan> {
  const service = view.get(resources.services, key);
  const present = view.get(resources.endpoints, key);
  if (service === undefined) {
    // Without a Service, delete only Endpoints that this controller manages and are not an election lock.
    if (
      present === undefined ||
      present.metadata.annotations?.[leaderAnnotation] !== undefined ||
      present.metadata.labels?.["endpoints.kubernetes.io/managed-by"] !== "endpoint-controller"
    )
      return idlePlan();
    return {
      steps: [[deleteVersion(resources.endpoints, present)]],
      why: "its service is gone",
    };
  }
  if (Object.keys(service.spec?.selector ?? {}).length === 0 || service.spec?.type === "ExternalName")
    return idlePlan();
  const { subsets, isFull } = yield* subsetsOf(service, yield* backendsOf(view, service));
  const { [overCapacityAnnotation]: wasFull, ...others } = present?.metadata.annotations ?? {};
  const annotations = isFull ? { ...others, [overCapacityAnnotation]: "truncated" } : others;
  const labels = {
    ...service.metadata.labels,
    "endpoints.kubernetes.io/managed-by": "endpoint-controller",
    ...(service.spec?.clusterIP === "None" ? { [headlessLabel]: "" } : {}),
  };
  const next: Endpoints = {
    apiVersion: "v1",
    kind: "Endpoints",
    metadata: {
      ...(present?.metadata ?? { namespace: service.metadata.namespace, name: service.metadata.name }),
      labels,
      ...((isFull || wasFull !== undefined) && { annotations }),
    },
    ...(subsets.length === 0 ? {} : { subsets }),
  };
  if (
    present !== undefined &&
    isFull === (wasFull !== undefined) &&
    sameJson(present.subsets ?? [], subsets) &&
    sameJson(present.metadata.labels ?? {}, labels)
  )
    return idlePlan();
  const action: Action = { verb: present === undefined ? "create" : "update", type: resources.endpoints, object: next };
  return {
    steps: [[action]],
    why: `${subsets.reduce((sum, subset) => sum + (subset.addresses?.length ?? 0), 0)} ready addresses`,
  };
}

function* subsetsOf(
  service: Service,
  backends: readonly Backend[],
): Yielding<{ readonly subsets: readonly EndpointSubset[]; readonly isFull: boolean }> {
  const groups = new Map<
    string,
    { ports: readonly BackendPort[]; ready: EndpointAddress[]; notReady: EndpointAddress[] }
  >();
  // Endpoints have only the Service's primary family.
  const isIpv6 = service.spec?.ipFamilies?.[0] === "IPv6";
  const ipOf = ({ addresses }: Backend): string | undefined => addresses.find((ip) => ip.includes(":") === isIpv6);
  const eligible = yield* filterYielding(backends, (one) => ipOf(one) !== undefined && (one.ready || !one.terminating));
  const isFull = eligible.length > endpointsMax;
  // When truncating, prefer ready addresses.
  const sorted = isFull ? eligible.toSorted((a, b) => Number(b.ready) - Number(a.ready)) : eligible;
  for (const backend of sorted.slice(0, endpointsMax)) {
    const ports = portsOf(service, backend.pod);
    if (ports.length === 0 && (service.spec?.ports ?? []).length > 0) continue;
    const id = stableJson(ports);
    const group = groups.get(id) ?? { ports, ready: [], notReady: [] };
    groups.set(id, group);
    (backend.ready ? group.ready : group.notReady).push(addressOf(backend, ipOf(backend) ?? ""));
  }
  const subsets = [...groups.values()].map(({ ports, ready, notReady }) => ({
    ...(ready.length === 0 ? {} : { addresses: ready }),
    ...(notReady.length === 0 ? {} : { notReadyAddresses: notReady }),
    ...(ports.length === 0
      ? {}
      : { ports: ports.map(({ name, ...port }) => (name === "" ? port : { name, ...port })) }),
  }));
  return { subsets, isFull };
}

function addressOf({ pod, hostname }: Backend, ip: string): EndpointAddress {
  return {
    ip,
    ...(pod.spec?.nodeName === undefined ? {} : { nodeName: pod.spec.nodeName }),
    ...(hostname === "" ? {} : { hostname }),
    targetRef: targetRef(pod),
  };
}
