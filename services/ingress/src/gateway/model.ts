// Attaches routes to the listeners of this controller's Gateways. A pure function of the cluster's objects, so every
// instance arrives at the same routing and the same statuses.
import { keyOf, objectKey, type ObjectKey, selectorMatches, selectorOf } from "@keelson/api";
import { byAge } from "../routes/route-table.ts";
import {
  controllerName,
  type Gateway,
  type GatewayClass,
  gatewayGroup,
  type ParentReference,
  type Problem,
  type Route,
  type RouteKindName,
  routeKinds,
} from "./api.ts";
import { intersect } from "./hostnames.ts";
import { type Listener, listenerOf, problemOfGateway } from "./listeners.ts";
import type { Referents } from "./references.ts";
import { compileRules, type Rule } from "./rules.ts";

export type ClusterView = Referents & {
  readonly gatewayClass: (name: string) => GatewayClass | undefined;
  readonly gateways: () => readonly Gateway[];
  readonly routes: (kind: RouteKindName) => readonly Route[];
  readonly namespaceLabels: (name: string) => Readonly<Record<string, string>>;
};

export type Attachment = { readonly hostnames: readonly string[]; readonly rules: readonly Rule[] };

export type ListenerModel = Listener & {
  /** Oldest route first. */
  readonly attachments: Map<Route, Attachment>;
};

export type GatewayModel = {
  readonly gateway: Gateway;
  readonly rejected: Problem | undefined;
  readonly listeners: readonly ListenerModel[];
};

export type RouteModel = {
  readonly rules: readonly Rule[];
  /** The parents that are Gateways of this controller. */
  readonly parents: readonly { readonly ref: ParentReference; readonly rejected: Problem | undefined }[];
};

export type Model = {
  readonly gateways: ReadonlyMap<ObjectKey, GatewayModel>;
  readonly routes: Readonly<Record<RouteKindName, ReadonlyMap<ObjectKey, RouteModel>>>;
};

type KindedRoute = { readonly kind: RouteKindName; readonly route: Route };

export function buildModel(view: ClusterView): Model {
  const gateways = new Map<ObjectKey, GatewayModel>();
  for (const gateway of view.gateways()) {
    const gatewayClass = view.gatewayClass(gateway.spec.gatewayClassName);
    if (gatewayClass?.spec.controllerName !== controllerName) continue;
    gateways.set(keyOf(gateway), {
      gateway,
      rejected: problemOfGateway(gateway, gatewayClass),
      listeners: gateway.spec.listeners.map((spec) => ({ ...listenerOf(spec, gateway, view), attachments: new Map() })),
    });
  }
  const routes = { HTTPRoute: new Map<ObjectKey, RouteModel>(), GRPCRoute: new Map<ObjectKey, RouteModel>() };
  for (const kind of routeKinds)
    for (const route of view.routes(kind).toSorted(byAge)) {
      const named = (route.spec.parentRefs ?? []).flatMap((ref) => {
        const { group = gatewayGroup, kind: parentKind = "Gateway", namespace = route.metadata.namespace } = ref;
        const parent = gateways.get(objectKey(namespace, ref.name));
        return group === gatewayGroup && parentKind === "Gateway" && parent !== undefined ? { ref, parent } : [];
      });
      if (named.length === 0) continue;
      const rules = compileRules(route, kind, view);
      const parents = named.map((one) => ({ ref: one.ref, rejected: attach({ kind, route, rules }, one, view) }));
      routes[kind].set(keyOf(route), { rules, parents });
    }
  return { gateways, routes };
}

/** Returns why the route attaches to no listener, if so. */
function attach(
  subject: KindedRoute & { readonly rules: readonly Rule[] },
  { ref, parent }: { readonly ref: ParentReference; readonly parent: GatewayModel },
  view: ClusterView,
): Problem | undefined {
  const { kind, route, rules } = subject;
  if (parent.rejected !== undefined) return { reason: "NoMatchingParent", message: "the Gateway is not accepted" };
  const named = parent.listeners.filter(
    ({ spec }) => (ref.sectionName ?? spec.name) === spec.name && (ref.port ?? spec.port) === spec.port,
  );
  if (named.length === 0) return { reason: "NoMatchingParent", message: "no listener has this sectionName and port" };
  const allowing = named.filter(
    (listener) => listener.kinds.includes(kind) && allowsNamespace(listener, { route, parent }, view),
  );
  if (allowing.length === 0)
    return {
      reason: "NotAllowedByListeners",
      message: `no listener allows ${kind}s of namespace ${route.metadata.namespace}`,
    };
  let isAttached = false;
  for (const { spec, attachments } of allowing) {
    const hostnames = intersect(spec.hostname ?? "", route.spec.hostnames ?? []);
    if (hostnames.length === 0) continue;
    attachments.set(route, { hostnames, rules });
    isAttached = true;
  }
  if (isAttached) return undefined;
  return { reason: "NoMatchingListenerHostname", message: "no listener's hostname matches one of the route's" };
}

function allowsNamespace(
  { spec }: Listener,
  { route, parent }: { readonly route: Route; readonly parent: GatewayModel },
  view: ClusterView,
): boolean {
  const { from = "Same", selector } = spec.allowedRoutes?.namespaces ?? {};
  const { namespace = "" } = route.metadata;
  if (from === "Selector") return selectorMatches(selectorOf(selector), view.namespaceLabels(namespace));
  return from === "All" || (from === "Same" && namespace === parent.gateway.metadata.namespace);
}

/** The ports on which a Gateway accepts connections, in order. A missing certificate does not close its port. */
export function portsOf({ rejected, listeners }: GatewayModel): readonly GatewayPort[] {
  const accepted = rejected === undefined ? listeners.filter((listener) => listener.rejected === undefined) : [];
  const ports = new Map(accepted.map(({ spec }) => [spec.port, spec.protocol === "HTTPS" ? "https" : "http"] as const));
  return [...ports]
    .map(([port, scheme]) => ({ name: `${scheme}-${port}`, port, scheme }))
    .sort((a, b) => a.port - b.port);
}

export type GatewayPort = {
  /** Of the port in the Gateway's Service. */
  readonly name: string;
  readonly port: number;
  readonly scheme: "http" | "https";
};
