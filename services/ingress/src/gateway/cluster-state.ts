// The informers of Gateway API's kinds, and the model that is derived from them. The model is rebuilt on first use
// after a change to something that it has read; a status update, or a change to an unrelated Service, is none.
import {
  jsonEqual,
  type Namespace,
  objectKey,
  type ObjectKey,
  type ObjectLike,
  resources,
  type Secret,
  type Service,
} from "@keelson/api";
import type { Informer, Informers } from "@keelson/control";
import type { HttpRelay, Scope } from "@keelson/ports";
import { materialOf } from "../routes/certificates.ts";
import {
  backendTlsPolicies,
  type Gateway,
  type GatewayClass,
  gatewayClasses,
  gateways,
  referenceGrants,
  type Route,
  type RouteKindName,
  routeTypes,
} from "./api.ts";
import { buildModel, type ClusterView, type Model, portsOf } from "./model.ts";
import { PortRouter } from "./port-router.ts";
import type { NamedCertificate } from "./references.ts";

export type StateWorld = {
  readonly relay: Pick<HttpRelay, "certificateNames">;
  /** Those of the Ingress controller, which outlive this state. */
  readonly services: Informer<Service>;
  readonly secrets: Informer<Secret>;
};

export class ClusterState {
  readonly classes: Informer<GatewayClass>;
  readonly gateways: Informer<Gateway>;
  readonly routes: Readonly<Record<RouteKindName, Informer<Route>>>;
  readonly #world: StateWorld;
  readonly #view: ClusterView;
  readonly #namespaces: Informer<Namespace>;
  readonly #own: readonly Informer<ObjectLike>[];
  readonly #read = { services: new Set<ObjectKey>(), secrets: new Set<ObjectKey>() };
  readonly #certificates = new WeakMap<Secret, NamedCertificate | undefined>();
  readonly #routers = new Map<string, PortRouter | undefined>();
  #model: Model | undefined;

  constructor(world: StateWorld, informers: Informers) {
    this.#world = world;
    this.classes = informers.of(gatewayClasses);
    this.gateways = informers.of(gateways);
    this.routes = { HTTPRoute: informers.of(routeTypes.HTTPRoute), GRPCRoute: informers.of(routeTypes.GRPCRoute) };
    const [grants, policies] = [informers.of(referenceGrants), informers.of(backendTlsPolicies)];
    this.#namespaces = informers.of<Namespace>(resources.namespaces);
    this.#own = informers.all();
    this.#view = {
      gatewayClass: (name) => this.classes.get(objectKey(undefined, name)),
      gateways: () => this.gateways.list(),
      routes: (kind) => this.routes[kind].list(),
      namespaceLabels: (name) => this.#namespaces.get(objectKey(undefined, name))?.metadata.labels ?? {},
      grants: (namespace) => grants.list(namespace),
      tlsPolicies: (namespace) => policies.list(namespace),
      service: (key) => {
        this.#read.services.add(key);
        return world.services.get(key);
      },
      certificate: (key) => this.#certificate(key),
    };
  }

  /** Calls `changed` after each change that may call for a write, until the scope stops. */
  follow(scope: Scope, changed: () => void): void {
    const invalidate = (): void => {
      this.#model = undefined;
      this.#routers.clear();
      changed();
    };
    for (const informer of this.#own)
      informer.onChange(({ object, previous }) =>
        jsonEqual(inputOf(object), inputOf(previous)) ? changed() : invalidate(),
      );
    for (const kind of ["services", "secrets"] as const) {
      const informer = this.#world[kind] as Informer<ObjectLike>;
      scope.onStop(informer.onChange(({ key }) => (this.#read[kind].has(key) ? invalidate() : undefined)));
    }
  }

  get model(): Model {
    if (this.#model !== undefined) return this.#model;
    this.#read.services.clear();
    this.#read.secrets.clear();
    return (this.#model = buildModel(this.#view));
  }

  /** Undefined if the Gateway no longer has a port of that name. */
  router(gateway: ObjectKey, portName: string): PortRouter | undefined {
    const id = `${gateway} ${portName}`;
    if (!this.#routers.has(id)) {
      const model = this.model.gateways.get(gateway);
      const port = model && portsOf(model).find(({ name }) => name === portName);
      this.#routers.set(id, model && port && new PortRouter(model, port));
    }
    return this.#routers.get(id);
  }

  #certificate(key: ObjectKey): NamedCertificate | undefined {
    this.#read.secrets.add(key);
    const secret = this.#world.secrets.get(key);
    if (secret === undefined) return undefined;
    if (!this.#certificates.has(secret)) {
      const material = materialOf(secret);
      const names = material && this.#world.relay.certificateNames(material);
      this.#certificates.set(secret, material && names && { material, names });
    }
    return this.#certificates.get(secret);
  }
}

/** What the model reads of an object. */
function inputOf(object: (ObjectLike & { readonly spec?: unknown }) | undefined): unknown {
  const { uid, generation, labels, deletionTimestamp } = object?.metadata ?? {};
  return [uid, generation, labels, deletionTimestamp, object?.spec];
}
