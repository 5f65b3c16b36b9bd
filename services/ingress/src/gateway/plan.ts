// Compares the cluster with the model, and returns the writes that are due. All instances plan the same writes to
// Services and statuses, each conditional on the object's resourceVersion, so no leader is needed.
import {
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
import { controllerName, type Gateway, gatewayClasses, gateways, routeKinds, routeTypes } from "./api.ts";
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
  readonly type: ResourceType;
  /** The new object, or the present one. */
  readonly object: ObjectLike;
  /** The Gateway that gets an Event if the write is rejected. */
  readonly gateway?: Gateway;
} & ({ readonly verb: "create" | "delete" } | { readonly verb: "patch" | "patch-status"; readonly patch: object });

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
      if (hasClass && present !== undefined && isOurService(present)) yield { verb: "delete", type, object: present };
      continue;
    }
    const ports = portsOf(model);
    if (ports.length === 0 || gateway.metadata.deletionTimestamp !== undefined) continue;
    const wanted = serviceOf(gateway, ports);
    if (present === undefined) yield { verb: "create", type, object: wanted, gateway };
    const patch = present && servicePatch(present, wanted);
    if (present !== undefined && patch !== undefined) yield { verb: "patch", type, object: present, patch, gateway };
  }
}

/** An instance has slices for Gateways as long as it has one in the Service `ingress`, which its peers probe. */
function* sliceWrites(input: PlanInput): Iterable<Write> {
  const { state, slices, instance } = input;
  const type = resources.endpointslices;
  const alive = new Set(publishedSlices(slices, ingressService).map(instanceOfIngressSlice));
  const kept = new Set<ObjectKey>();
  for (const model of alive.has(instance.id) ? state.model.gateways.values() : []) {
    const { gateway } = model;
    const wanted = ownSlice(model, input);
    if (wanted === undefined) continue;
    kept.add(keyOf(wanted));
    const present = slices.get(keyOf(wanted));
    if (present === undefined) yield { verb: "create", type, object: wanted, gateway };
    else if (!isSameSlice(present, wanted)) yield { verb: "patch", type, object: present, patch: wanted, gateway };
  }
  for (const slice of slices.list()) {
    const writer = instanceOfSlice(slice);
    if (writer === undefined) continue;
    if (writer === instance.id ? !kept.has(keyOf(slice)) : !alive.has(writer))
      yield { verb: "delete", type, object: slice };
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
    if (!jsonEqual(status, { conditions, supportedFeatures })) yield statusWrite(gatewayClasses, object, status);
  }
  for (const object of state.gateways.list()) {
    const model = state.model.gateways.get(keyOf(object));
    if (model === undefined) continue;
    const key = serviceKey(object);
    const exposure = exposureOf(object, portsOf(model), {
      service: services.get(key),
      slices: slices.by(byService, key),
    });
    const status = gatewayStatus(model, exposure, { status: object.status, now });
    const { addresses = [], conditions, listeners } = object.status ?? {};
    if (!jsonEqual(status, { addresses, conditions, listeners })) yield statusWrite(gateways, object, status);
  }
  for (const kind of routeKinds)
    for (const object of state.routes[kind].list()) {
      const parents = routeParents(object, state.model.routes[kind].get(keyOf(object)), now);
      if (!jsonEqual(parents, object.status?.parents ?? [])) yield statusWrite(routeTypes[kind], object, { parents });
    }
}

function statusWrite(type: ResourceType, object: ObjectLike, status: object): Write {
  return {
    verb: "patch-status",
    type,
    object,
    patch: { metadata: { resourceVersion: object.metadata?.resourceVersion }, status },
  };
}
