// The built-in load balancer: writes addresses into the status of LoadBalancer Services. All Services share one key,
// because concurrent plans could assign an address twice. The status is the only record of an assignment, so deleting
// a Service frees its address and needs no finalizer. A status that another controller wrote is left alone.
import {
  type Action,
  type AddressPool,
  type AddressSource,
  addressSourceOf,
  builtInLoadBalancerClass,
  canonicalAddress,
  changed,
  type ControllerSpec,
  type EventNote,
  ipFamily,
  keyOf,
  loadBalancerIpsOf,
  type Node,
  objectKey,
  type ObjectView,
  type Plan,
  type PlanContext,
  resources,
  type Service,
  takesLoadBalancerTraffic,
  trigger,
  viewIndex,
} from "@keelson/api";
import { pendingEventEveryMs } from "../limits.ts";
import { eventAbout } from "../shared/events.ts";
import { sameJson } from "../shared/names.ts";
import { statusUpdate } from "../shared/status.ts";
import { type Assignment, statusWith } from "./assignment.ts";
import { assignFloatingIp, isOfGateway } from "./from-floating-ip.ts";
import { assignFromNodes } from "./from-nodes.ts";
import { assignFromPool, requestedBy } from "./from-pool.ts";

export type LoadBalancerOptions = {
  /** Undefined: nothing is assigned, and earlier assignments are withdrawn. */
  readonly addresses: "nodes" | AddressPool | undefined;
  /** Ports that no Service gets on the nodes' addresses. */
  readonly reservedPorts: readonly number[];
  /** The control planes' floating IP, if they have one. */
  readonly floatingIp?: string | undefined;
  /** Services without a `loadBalancerClass` belong to the cloud provider. */
  readonly hasCloudProvider: boolean;
};

/** The last Event of each waiting Service, by UID. */
type Memory = ReadonlyMap<string, { readonly problem: string; readonly atMs: number }>;

const type = resources.services;
const everyService = "load-balancers";
const serviceLabel = "kubernetes.io/service-name";

export function loadBalancerController(options: LoadBalancerOptions): ControllerSpec {
  const isLocal = (service: Service | undefined): boolean =>
    service?.spec?.type === "LoadBalancer" && service.spec.externalTrafficPolicy === "Local";
  const endpointChanges = trigger(resources.endpointslices, (change, view) => {
    const { namespace, labels } = changed(change).metadata;
    return isLocal(view.get(type, objectKey(namespace, labels?.[serviceLabel] ?? ""))) ? [everyService] : [];
  });
  const nodeChanges = trigger(resources.nodes, ({ object, previous }) =>
    sameJson(relevantOf(object), relevantOf(previous)) ? [] : [everyService],
  );
  return {
    name: "load-balancer",
    component: "load-balancer-controller",
    reads: [resources.nodes],
    indexes: [
      viewIndex(type, "external", (service) => (isExternal(service) ? ["true"] : [])),
      viewIndex(resources.endpointslices, "load-balancer", ({ metadata }) => [
        objectKey(metadata.namespace, metadata.labels?.[serviceLabel] ?? ""),
      ]),
    ].slice(0, options.addresses === "nodes" ? 2 : 1),
    triggers: [
      trigger(type, ({ object, previous }) => (isExternal(object) || isExternal(previous) ? [everyService] : [])),
      ...(options.addresses === "nodes" ? [nodeChanges, endpointChanges] : []),
    ],
    plan: (view, _key, context) => planLoadBalancers(options, view, context),
  };
}

function planLoadBalancers(options: LoadBalancerOptions, view: ObjectView, { nowMs, memory }: PlanContext): Plan {
  const external = view.by(type, "external", "true");
  const ours = external.filter((service) => isOurs(options, service)).toSorted(oldestFirst);
  const assignments = assign(options, view, { ours, external });
  const writes = external.flatMap((service) => {
    const assignment = assignments.get(service);
    if (assignment === undefined && !hasOurAddresses(service)) return [];
    // The proxies announce an address of the pool, and must leave the floating IP to its holder.
    const source =
      options.addresses === "nodes" || requestsFloatingIp(options, service) ? "NodeAddresses" : "AddressPool";
    return write(service, { addresses: assignment?.addresses ?? [], source, nowMs }) ?? [];
  });
  const reported = new Map<string, { problem: string; atMs: number }>();
  const events: EventNote[] = [];
  for (const [service, { problem }] of assignments) {
    if (problem === undefined) continue;
    const uid = service.metadata.uid ?? "";
    const last = (memory as Memory | undefined)?.get(uid);
    const isRecent = last?.problem === problem && nowMs - last.atMs < pendingEventEveryMs;
    reported.set(uid, isRecent ? last : { problem, atMs: nowMs });
    const message = `Waiting for an address: ${problem}`;
    if (!isRecent) events.push(eventAbout(type, service, { type: "Warning", reason: "AllocationFailed", message }));
  }
  const oldestMs = [...reported.values()].reduce((least, { atMs }) => Math.min(least, atMs), nowMs);
  return {
    steps: writes.length === 0 ? [] : [writes],
    events,
    memory: reported,
    wakeAtMs: reported.size === 0 ? undefined : oldestMs + pendingEventEveryMs,
    why: writes.length === 0 ? "" : "a LoadBalancer Service did not have the addresses that are assigned to it",
  };
}

/** `ours`: those to which this controller assigns addresses, oldest first. */
type Services = { readonly ours: readonly Service[]; readonly external: readonly Service[] };

/** A Gateway that has no address of its own gets the floating IP before those of the nodes. */
function assign(options: LoadBalancerOptions, view: ObjectView, services: Services): ReadonlyMap<Service, Assignment> {
  const { addresses, floatingIp: address, reservedPorts } = options;
  const { ours, external } = services;
  const usual = assignUsual(options, view, { external, ours: ours.filter((one) => !requestsFloatingIp(options, one)) });
  if (address === undefined || addresses === undefined) return usual;
  const wanting = ours.filter(
    (one) =>
      requestsFloatingIp(options, one) || (addresses === "nodes" && isOfGateway(one) && requestedBy(one) === undefined),
  );
  const withExternalIps = external.filter(({ spec }) => (spec?.externalIPs ?? []).length > 0);
  const all = new Map(usual);
  for (const [service, floating] of assignFloatingIp(wanting, { address, reservedPorts, withExternalIps })) {
    const both = [...floating.addresses, ...(usual.get(service)?.addresses ?? [])];
    all.set(service, { addresses: both, problem: both.length > 0 ? undefined : floating.problem });
  }
  return all;
}

function requestsFloatingIp({ floatingIp }: LoadBalancerOptions, service: Service): boolean {
  return floatingIp !== undefined && requestedBy(service) === floatingIp;
}

function assignUsual(
  { addresses, reservedPorts }: LoadBalancerOptions,
  view: ObjectView,
  { ours, external }: Services,
): ReadonlyMap<Service, Assignment> {
  if (addresses === undefined || ours.length === 0) return new Map();
  const nodes = view.list(resources.nodes);
  if (addresses === "nodes")
    return assignFromNodes(ours, {
      nodes,
      reservedPorts,
      withExternalIps: external.filter(({ spec }) => (spec?.externalIPs ?? []).length > 0),
      slicesOf: (service) => view.by(resources.endpointslices, "load-balancer", keyOf(service)),
    });
  const inUse = [
    ...nodes.flatMap(({ status }) => (status?.addresses ?? []).map(({ address }) => address)),
    ...external.flatMap((service) => [...(service.spec?.externalIPs ?? []), ...loadBalancerIpsOf(service)]),
  ];
  return assignFromPool(
    addresses,
    ours,
    new Set(inUse.filter((one) => ipFamily(one) !== undefined).map(canonicalAddress)),
  );
}

type Assigned = { readonly addresses: readonly string[]; readonly source: AddressSource; readonly nowMs: number };

function write(service: Service, { addresses, source, nowMs }: Assigned): Action | undefined {
  if (addresses.length === 0 && !hasOurAddresses(service)) return undefined;
  const ingress = addresses.map((ip) => ({ ip, ipMode: "VIP" }));
  const update = statusUpdate(type, service, statusWith(service, { ingress, source }, nowMs));
  if (update === undefined || addresses.length === 0) return update;
  const message = `Assigned ${addresses.join(", ")}`;
  return { ...update, event: eventAbout(type, service, { reason: "IPAllocated", message }) };
}

function isExternal(service: Service | undefined): boolean {
  if (service === undefined) return false;
  const { spec } = service;
  return spec?.type === "LoadBalancer" || (spec?.externalIPs ?? []).length > 0 || hasOurAddresses(service);
}

function isOurs({ hasCloudProvider }: LoadBalancerOptions, service: Service): boolean {
  const { spec, status } = service;
  const isOurClass =
    spec?.loadBalancerClass === undefined ? !hasCloudProvider : spec.loadBalancerClass === builtInLoadBalancerClass;
  const isUnassigned = (status?.loadBalancer?.ingress ?? []).length === 0;
  const isLeftByLocalCloud = addressSourceOf(service) === "CloudAddressPool";
  return (
    spec?.type === "LoadBalancer" && isOurClass && (isUnassigned || isLeftByLocalCloud || hasOurAddresses(service))
  );
}

function hasOurAddresses(service: Service): boolean {
  const source = addressSourceOf(service);
  return source === "AddressPool" || source === "NodeAddresses";
}

function oldestFirst(a: Service, b: Service): number {
  const order = (service: Service): string => `${service.metadata.creationTimestamp ?? ""} ${keyOf(service)}`;
  return order(a) < order(b) ? -1 : 1;
}

function relevantOf(node: Node | undefined): unknown {
  return node !== undefined && takesLoadBalancerTraffic(node) ? (node.status?.addresses ?? []) : null;
}
