// Compares the cluster with the model, and returns the writes that are due. All instances plan the same writes to
// Services and statuses, each conditional on the object's resourceVersion, so no leader is needed.
import {
  type Action,
  type EndpointSlice,
  jsonEqual,
  keyOf,
  objectKey,
  type ObjectKey,
  type ObjectLike,
  resources,
  type ResourceType,
  type Service,
} from "@keelson/api";
import { type Informer, publishedSlices } from "@keelson/control";
import { byService } from "../routes/endpoints.ts";
import { ingressService } from "../served-addresses.ts";
import {
  type Condition,
  controllerName,
  type Gateway,
  gatewayClasses,
  gateways,
  routeKinds,
  routeTypes,
} from "./api.ts";
import type { ClusterState } from "./cluster-state.ts";
import {
  exposureOf,
  type Instance,
  instanceOfIngressSlice,
  instanceOfSlice,
  isOurService,
  isOwnedBy,
  isSameSlice,
  serviceKey,
  serviceOf,
  servicePatch,
  sliceOf,
} from "./exposure.ts";
import { type GatewayModel, type GatewayPort, portsOf } from "./model.ts";
import { classStatus, gatewayStatus, routeParents } from "./statuses.ts";

export type Write = {
  readonly action: Extract<Action, { verb: "create" | "patch" | "delete" }>;
  readonly why: string;
  /** The object whose change calls for the write, where that is known. Its revision is recorded as the cause. */
  readonly source?: ObjectLike | undefined;
  /** The Gateway that gets an Event if the write is rejected. */
  readonly gateway?: Gateway;
};

export type PlanInput = {
  readonly state: ClusterState;
  readonly services: Informer<Service>;
  readonly slices: Informer<EndpointSlice>;
  readonly instance: Instance;
  /** The port on which this instance listens for a port of a Gateway. */
  readonly targetOf: (gateway: Gateway, port: GatewayPort) => number | undefined;
  readonly now: string;
};

export function plan(input: PlanInput): readonly Write[] {
  return [...serviceWrites(input), ...sliceWrites(input), ...statusWrites(input)];
}

function* serviceWrites({ state, services }: PlanInput): Iterable<Write> {
  const type = resources.services;
  for (const gateway of state.gateways.list()) {
    const model = state.model.gateways.get(keyOf(gateway));
    const present = services.get(serviceKey(gateway));
    if (present !== undefined && !isOwnedBy(present, gateway)) continue;
    if (model === undefined) {
      // A Gateway keeps its address while its class is missing or it is invalid, and loses it to another controller.
      const hasClass = state.classes.get(objectKey(undefined, gateway.spec.gatewayClassName)) !== undefined;
      if (hasClass && present !== undefined && isOurService(present))
        yield { action: deletion(type, present), why: "the Gateway's class belongs to another controller" };
      continue;
    }
    const ports = portsOf(model);
    if (ports.length === 0 || gateway.metadata.deletionTimestamp !== undefined) continue;
    const wanted = serviceOf(gateway, ports);
    const origin = { source: gateway, gateway };
    if (present === undefined)
      yield { ...origin, action: { verb: "create", type, object: wanted }, why: "the Gateway has no Service" };
    const patch = present && servicePatch(present, wanted);
    if (patch !== undefined)
      yield { ...origin, action: mergePatch(type, wanted, patch), why: "the Service differs from its Gateway" };
  }
}

/** An instance has slices for Gateways as long as it has one in the Service `ingress`, which its peers probe. */
function* sliceWrites(input: PlanInput): Iterable<Write> {
  const { state, services, slices, instance } = input;
  const type = resources.endpointslices;
  const alive = new Set(publishedSlices(slices, ingressService).map(instanceOfIngressSlice));
  const kept = new Set<ObjectKey>();
  for (const model of alive.has(instance.id) ? state.model.gateways.values() : []) {
    const { gateway } = model;
    const wanted = ownSlice(model, input);
    if (wanted === undefined) continue;
    kept.add(keyOf(wanted));
    const present = slices.get(keyOf(wanted));
    const why = `the ingress controller at ${instance.address} listens on the Gateway's ports`;
    const origin = { why, source: services.get(serviceKey(gateway)), gateway };
    if (present === undefined) yield { ...origin, action: { verb: "create", type, object: wanted } };
    else if (!isSameSlice(present, wanted)) yield { ...origin, action: mergePatch(type, present, wanted) };
  }
  for (const slice of slices.list()) {
    const writer = instanceOfSlice(slice);
    if (writer === undefined) continue;
    if (writer === instance.id ? !kept.has(keyOf(slice)) : !alive.has(writer))
      yield { action: deletion(type, slice), why: `the ingress controller at ${writer} no longer serves the Gateway` };
  }
}

function ownSlice(model: GatewayModel, { services, instance, targetOf }: PlanInput): EndpointSlice | undefined {
  const { gateway } = model;
  const service = services.get(serviceKey(gateway));
  if (service === undefined || !isOwnedBy(service, gateway) || service.metadata.deletionTimestamp !== undefined)
    return undefined;
  const targets = portsOf(model).flatMap((port) => {
    const target = targetOf(gateway, port);
    return target === undefined ? [] : [[port.name, target] as const];
  });
  return targets.length === 0 ? undefined : sliceOf(service, instance, new Map(targets));
}

function* statusWrites({ state, services, slices, now }: PlanInput): Iterable<Write> {
  for (const object of state.classes.list()) {
    if (object.spec.controllerName !== controllerName) continue;
    const status = classStatus(object, now);
    // CRDs before release 1.4 drop supportedFeatures, which would then differ for ever.
    const { conditions, supportedFeatures = status.supportedFeatures } = object.status ?? {};
    if (!jsonEqual(status, { conditions, supportedFeatures }))
      yield statusWrite(gatewayClasses, object, status, unobserved(object, conditions));
  }
  for (const object of state.gateways.list()) {
    const model = state.model.gateways.get(keyOf(object));
    if (model === undefined) continue;
    const key = serviceKey(object);
    const service = services.get(key);
    const exposure = exposureOf(object, portsOf(model), { service, slices: slices.by(byService, key) });
    const status = gatewayStatus(model, exposure, { status: object.status, now });
    const { addresses = [], conditions, listeners } = object.status ?? {};
    const source = unobserved(object, conditions) ?? (jsonEqual(status.addresses, addresses) ? undefined : service);
    if (!jsonEqual(status, { addresses, conditions, listeners })) yield statusWrite(gateways, object, status, source);
  }
  for (const kind of routeKinds)
    for (const object of state.routes[kind].list()) {
      const parents = routeParents(object, state.model.routes[kind].get(keyOf(object)), now);
      const present = object.status?.parents ?? [];
      if (jsonEqual(parents, present)) continue;
      const conditions = present.find((parent) => parent.controllerName === controllerName)?.conditions;
      yield statusWrite(routeTypes[kind], object, { parents }, unobserved(object, conditions));
    }
}

/** The object, if its conditions are not yet about its present spec. */
function unobserved(object: ObjectLike, conditions: readonly Condition[] = []): ObjectLike | undefined {
  const isObserved = conditions.some(({ observedGeneration }) => observedGeneration === object.metadata?.generation);
  return isObserved ? undefined : object;
}

function statusWrite(type: ResourceType, object: ObjectLike, status: object, source: ObjectLike | undefined): Write {
  const patch = { metadata: { resourceVersion: object.metadata?.resourceVersion }, status };
  const why = `the status of the ${type.kind} is out of date`;
  return { action: mergePatch(type, object, patch, "status"), why, source };
}

function mergePatch(type: ResourceType, object: ObjectLike, patch: object, subresource?: string): Write["action"] {
  return { verb: "patch", type, key: keyOf(object), patchType: "merge", patch, subresource };
}

function deletion(type: ResourceType, object: ObjectLike): Write["action"] {
  const { uid, resourceVersion } = object.metadata ?? {};
  return { verb: "delete", type, key: keyOf(object), uid, resourceVersion };
}
