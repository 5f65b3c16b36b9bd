// EndpointSlice controller: keeps a Service's addresses in slices of bounded size, so that a change rewrites only one.
import {
  type Action,
  type ControllerSpec,
  type Endpoint,
  type EndpointSlice,
  type EventNote,
  idlePlan,
  isTerminating,
  keyOf,
  type ObjectView,
  type Plan,
  type PlanContext,
  resources,
  type Service,
  trigger,
  viewIndex,
  type Yielding,
} from "@keelson/api";
import { endpointsPerSlice, objectsPerYield } from "../limits.ts";
import { generatedName, sameJson } from "../shared/names.ts";
import { controllerReference, isControlledBy } from "../shared/owners.ts";
import {
  type Backend,
  backendIndexes,
  backendsOf,
  portsOf,
  servicesOf,
  targetRef,
} from "../shared/service-endpoints.ts";
import { forEachYielding, yieldingPlan } from "../shared/yielding.ts";

const serviceLabel = "kubernetes.io/service-name";
const managedLabel = "endpointslice.kubernetes.io/managed-by";
const manager = "endpointslice-controller.k8s.io";
const headlessLabel = "service.kubernetes.io/headless";
const zoneLabel = "topology.kubernetes.io/zone";
const slicesPerYield = Math.ceil(objectsPerYield / endpointsPerSlice);

const slicesByService = viewIndex(resources.endpointslices, "service", (slice) =>
  slice.metadata.labels?.[managedLabel] === manager
    ? [`${slice.metadata.namespace ?? ""}/${slice.metadata.labels[serviceLabel] ?? ""}`]
    : [],
);

export const endpointSliceController: ControllerSpec = {
  name: "endpointslice",
  component: "endpoint-slice-controller",
  indexes: [slicesByService, ...backendIndexes],
  reads: [resources.nodes],
  triggers: [
    trigger(resources.services, (change) => [change.key]),
    trigger(resources.pods, servicesOf),
    trigger(resources.endpointslices, (change) => {
      const { labels, namespace } = (change.object ?? change.previous).metadata;
      return labels?.[managedLabel] === manager && change.kind !== "added"
        ? [`${namespace ?? ""}/${labels[serviceLabel] ?? ""}`]
        : [];
    }),
  ],
  ...yieldingPlan(planEndpointSlices),
};

/** Reconciles one Service. */
function* planEndpointSlices(view: ObjectView, key: string, context: PlanContext): Yielding<Plan> {
  const service = view.get(resources.services, key);
  const present = view.by(resources.endpointslices, "service", key);
  if (
    service === undefined ||
    Object.keys(service.spec?.selector ?? {}).length === 0 ||
    service.spec?.type === "ExternalName"
  ) {
    // The garbage collector deletes the slices of a deleted Service, which owns them.
    return idlePlan();
  }
  const families = service.spec?.ipFamilies ?? ["IPv4"];
  const actions: Action[] = [];
  const kept = new Set<EndpointSlice>();
  const backends = yield* backendsOf(view, service);
  for (const family of families)
    actions.push(...(yield* planFamily(view, { service, family, backends, present, kept, context })));
  for (const slice of present) {
    if (!kept.has(slice))
      actions.push({ verb: "delete", type: resources.endpointslices, key: keyOf(slice), uid: slice.metadata.uid });
  }
  if (actions.length === 0) return idlePlan();
  return {
    steps: [actions],
    events: unsupportedTopologyMode(service),
    why: `${backends.filter(({ ready }) => ready).length} of ${backends.length} endpoints ready`,
  };
}

/** The discovery.k8s.io port type; unlike that of Endpoints, all its fields are optional. */
type EndpointPort = NonNullable<EndpointSlice["ports"]>[number];

type Request = {
  readonly service: Service;
  readonly family: string;
  readonly backends: readonly Backend[];
  readonly present: readonly EndpointSlice[];
  /** Filled with the slices that stay. */
  readonly kept: Set<EndpointSlice>;
  readonly context: PlanContext;
};

type Group = { readonly ports: readonly EndpointPort[]; readonly endpoints: Endpoint[] };

function* planFamily(view: ObjectView, request: Request): Yielding<readonly Action[]> {
  const { service, family, present, kept, context } = request;
  const labels = labelsOf(service);
  const actions: Action[] = [];
  const unplaced: Group[] = [];
  for (const { ports, endpoints } of yield* groupByPorts(view, request)) {
    const own = present.filter(
      (slice) => slice.addressType === family && !kept.has(slice) && samePorts(slice.ports, ports),
    );
    const write = ([slice, chunk]: Assignment): void => {
      if (slice === undefined) unplaced.push({ ports, endpoints: chunk });
      else {
        kept.add(slice);
        const next: EndpointSlice = { ...slice, endpoints: chunk, metadata: { ...slice.metadata, labels } };
        if (!sameJson(slice.endpoints ?? [], chunk) || !sameJson(slice.metadata.labels ?? {}, labels))
          actions.push({ verb: "update", type: resources.endpointslices, object: next });
      }
    };
    yield* forEachYielding(yield* assign(own, endpoints), write, slicesPerYield);
  }
  // A slice that would be deleted is reused, so consumers see one change, unless the garbage collector may remove it.
  const unused = present.filter(
    (slice) =>
      slice.addressType === family && !kept.has(slice) && isControlledBy(slice, service) && !isTerminating(slice),
  );
  for (const group of unplaced) {
    const slice = unused.pop();
    if (slice === undefined) actions.push(creation(service, { ...group, family, labels, context }));
    else {
      kept.add(slice);
      const object: EndpointSlice = { ...slice, ...group, metadata: { ...slice.metadata, labels } };
      actions.push({ verb: "update", type: resources.endpointslices, object });
    }
  }
  return actions;
}

function* groupByPorts(view: ObjectView, { backends, family, service }: Request): Yielding<Iterable<Group>> {
  const groups = new Map<string, Group>();
  yield* forEachYielding(backends, (backend) => {
    const address = backend.addresses.find((ip) => ip.includes(":") === (family === "IPv6"));
    if (address === undefined) return;
    const ports = portsOf(service, backend.pod);
    const id = JSON.stringify(ports);
    const group = groups.get(id) ?? { ports, endpoints: [] };
    groups.set(id, group);
    group.endpoints.push(withHints(endpointOf(view, backend, address), service));
  });
  // A Service without pods gets one placeholder slice, so that consumers can tell that it is empty.
  return groups.size === 0 ? [{ ports: [], endpoints: [] }] : groups.values();
}

/** A slice, or undefined for a new one, and the endpoints that it is to have. */
type Assignment = readonly [slice: EndpointSlice | undefined, endpoints: Endpoint[]];

/** Existing endpoints stay in their slice; new ones fill the free space, then new slices. */
function* assign(slices: readonly EndpointSlice[], endpoints: readonly Endpoint[]): Yielding<readonly Assignment[]> {
  const idOf = ({ targetRef: target, addresses }: Endpoint): string => target?.uid ?? addresses[0] ?? "";
  const byPod = new Map<string, Endpoint>();
  yield* forEachYielding(endpoints, (endpoint) => byPod.set(idOf(endpoint), endpoint));
  const filled: Assignment[] = [];
  const keepEndpoints = (slice: EndpointSlice): void => {
    const staying: Endpoint[] = [];
    for (const id of (slice.endpoints ?? []).map(idOf)) {
      const endpoint = byPod.get(id);
      if (endpoint === undefined) continue;
      byPod.delete(id);
      staying.push(endpoint);
    }
    filled.push([slice, staying]);
  };
  yield* forEachYielding(slices, keepEndpoints, slicesPerYield);
  const rest = [...byPod.values()];
  let at = 0;
  for (const [, staying] of filled)
    while (staying.length < endpointsPerSlice && at < rest.length) staying.push(rest[at++] as Endpoint);
  for (; at < rest.length; at += endpointsPerSlice) filled.push([undefined, rest.slice(at, at + endpointsPerSlice)]);
  const used = filled.filter(([, staying]) => staying.length > 0);
  if (used.length > 0) return used;
  return [filled[0] ?? [undefined, []]];
}

function endpointOf(view: ObjectView, backend: Backend, address: string): Endpoint {
  const { pod, hostname, ready, serving, terminating } = backend;
  const nodeName = pod.spec?.nodeName;
  const zone = nodeName === undefined ? undefined : view.get(resources.nodes, nodeName)?.metadata.labels?.[zoneLabel];
  return {
    addresses: [address],
    conditions: { ready, serving, terminating },
    ...(hostname === "" ? {} : { hostname }),
    ...(nodeName === undefined ? {} : { nodeName }),
    targetRef: targetRef(pod),
    ...(zone === undefined ? {} : { zone }),
  };
}

/** `trafficDistribution` takes effect through these hints, which the proxies follow. */
function withHints(endpoint: Endpoint, { spec }: Service): Endpoint {
  const { nodeName, zone } = endpoint;
  const distribution = spec?.trafficDistribution ?? "";
  if (!["PreferClose", "PreferSameZone", "PreferSameNode"].includes(distribution)) return endpoint;
  const hints = {
    ...(zone !== undefined && { forZones: [{ name: zone }] }),
    ...(nodeName !== undefined && distribution === "PreferSameNode" && { forNodes: [{ name: nodeName }] }),
  };
  return Object.keys(hints).length === 0 ? endpoint : { ...endpoint, hints };
}

/** The annotation that preceded `trafficDistribution` needs hints in proportion to each zone's CPUs. */
function unsupportedTopologyMode({ metadata }: Service): readonly EventNote[] {
  const { namespace, name = "", uid, annotations } = metadata;
  const subject = { apiVersion: "v1", kind: "Service", namespace, name, uid };
  return ["topology-mode", "topology-aware-hints"]
    .map((key) => `service.kubernetes.io/${key}`)
    .filter((key) => annotations?.[key]?.toLowerCase() === "auto")
    .map((key) => ({
      subject,
      type: "Warning",
      reason: "TopologyAwareHintsDisabled",
      message: `annotation ${key} is not supported; use spec.trafficDistribution`,
    }));
}

function samePorts(a: readonly EndpointPort[] | undefined, b: readonly EndpointPort[]): boolean {
  return sameJson(a ?? [], b);
}

function labelsOf(service: Service): Readonly<Record<string, string>> {
  return {
    ...service.metadata.labels,
    [serviceLabel]: service.metadata.name ?? "",
    [managedLabel]: manager,
    ...(service.spec?.clusterIP === "None" ? { [headlessLabel]: "" } : {}),
  };
}

type Content = {
  readonly family: string;
  readonly ports: readonly EndpointPort[];
  readonly endpoints: readonly Endpoint[];
  readonly labels: Readonly<Record<string, string>>;
  readonly context: PlanContext;
};

function creation(service: Service, { family, ports, endpoints, labels, context }: Content): Action {
  const base = `${service.metadata.name ?? ""}-`;
  const object: EndpointSlice = {
    apiVersion: "discovery.k8s.io/v1",
    kind: "EndpointSlice",
    metadata: {
      generateName: base,
      name: generatedName(base, context.prng),
      namespace: service.metadata.namespace ?? "",
      labels,
      ownerReferences: [controllerReference(resources.services, service)],
    },
    addressType: family,
    endpoints,
    ports,
  };
  return { verb: "create", type: resources.endpointslices, object };
}
