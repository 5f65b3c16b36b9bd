// Watches Services and EndpointSlices, and computes this node's forwards for the Services that changed.
import { canonicalAddress, keyOf, objectKey, resources, type EndpointSlice, type Service } from "@keelson/api";
import { Claims, forwardsOf, type Forward, type Reserved, reservedOf, withoutReserved } from "@keelson/netrules";
import type { Informer, Informers } from "@keelson/control";
import { AvoidedNodes, type ReportedNode } from "@keelson/reachability";
import type { PoolInformers } from "./announcer/pool-view.ts";
import { NodeView } from "./node-view.ts";

/**
 * A pod's state as an endpoint: `open` if it gets new connections, `closing` if it is terminating and may have existing
 * ones, `none` if it serves no Service.
 */
export type EndpointState = "open" | "closing" | "none";

/** By the key of the Service; none when it is gone or needs nothing. */
export type ForwardChanges = ReadonlyMap<string, readonly Forward[]>;

const serviceLabel = "kubernetes.io/service-name";
/** Filters out headless Services and those of another proxy. */
const ours = "!service.kubernetes.io/service-proxy-name,!service.kubernetes.io/headless";

const apiService = "default/kubernetes";

export type ServiceViewOptions = {
  /** Ports that no Service may take on a node's address, besides those of the API servers. */
  readonly reservedPorts: readonly number[];
  /** Called for a Service port that is not fully forwarded because it claims a reserved port. */
  readonly onReserved: (forward: Forward) => void;
};

export class ServiceView {
  readonly #options: ServiceViewOptions;
  /** Undefined after nodes or API servers changed. */
  #reserved: Reserved | undefined;
  readonly #services: Informer<Service>;
  readonly #slices: Informer<EndpointSlice>;
  readonly #nodeName: string;
  readonly node: NodeView;
  readonly #claims = new Claims();
  #changed = new Set<string>();
  #zone: string | undefined;
  #avoided = AvoidedNodes.none;
  /** The names and addresses of those nodes. */
  #avoidedPlaces: ReadonlySet<string> = new Set();

  /** `onChange` runs after each change; it should return soon. */
  constructor(informers: Informers, nodeName: string, onChange: () => void, options: ServiceViewOptions) {
    this.#options = options;
    this.#nodeName = nodeName;
    this.#services = informers.of<Service>(resources.services, { labelSelector: ours });
    this.#slices = informers.of<EndpointSlice>(resources.endpointslices, {
      labelSelector: ours,
      indexes: { service: serviceOf, pod: podsOf, place: placesOf },
    });
    this.#services.onChange(({ key }) => {
      this.#changed.add(key);
      onChange();
    });
    this.#slices.onChange(({ object, previous }) => {
      for (const slice of [object, previous])
        for (const key of slice === undefined ? [] : serviceOf(slice)) this.#changed.add(key);
      onChange();
    });
    this.node = new NodeView(informers, nodeName, ({ zone }) => {
      if (zone !== this.#zone) this.changeAll();
      this.#zone = zone;
      onChange();
    });
    this.node.onAddressChange(() => {
      this.#reserved = undefined;
      onChange();
    });
  }

  get informers(): PoolInformers {
    return { services: this.#services, slices: this.#slices, nodes: this.node.informer };
  }

  /** By the pod's uid. */
  endpointStateOf(uid: string): EndpointState {
    const conditions = this.#slices
      .by("pod", uid)
      .flatMap(({ endpoints }) => endpoints.filter(({ targetRef }) => targetRef?.uid === uid))
      .map((endpoint) => endpoint.conditions ?? {});
    if (conditions.some(({ ready, terminating }) => ready !== false && terminating !== true)) return "open";
    return conditions.some(({ serving }) => serving !== false) ? "closing" : "none";
  }

  /** The slices with an endpoint on that node. */
  slicesOn(nodeName: string): readonly EndpointSlice[] {
    return this.#slices.by("place", nodeName);
  }

  /** Leaves out the endpoints on the unreachable ones of these nodes, from the next `takeChanges` on. */
  avoid(nodes: readonly ReportedNode[]): void {
    const unreachable = nodes.filter(({ verdict }) => verdict === "unreachable");
    const places = new Set(unreachable.flatMap(({ name, addresses }) => [name, ...addresses.map(canonicalAddress)]));
    const before = this.#avoidedPlaces;
    for (const place of [...places, ...before].filter((one) => places.has(one) !== before.has(one)))
      for (const key of this.#slices.by("place", place).flatMap(serviceOf)) this.#changed.add(key);
    this.#avoidedPlaces = places;
    this.#avoided = new AvoidedNodes(nodes);
  }

  /** Makes the next `takeChanges` return every Service. */
  changeAll(): void {
    for (const service of this.#services.list()) this.#changed.add(keyOf(service));
  }

  /** What changed since the last call. */
  takeChanges(): ForwardChanges {
    if (this.#changed.has(apiService)) this.#reserved = undefined;
    const reserved = (this.#reserved ??= this.#reserve());
    const open = this.#changed;
    this.#changed = new Set();
    const changes = new Map<string, readonly Forward[]>();
    const node = { name: this.#nodeName, zone: this.#zone, addresses: this.node.addresses, avoided: this.#avoided };
    for (const key of open) {
      const service = this.#services.get(key);
      const asked = service === undefined ? [] : forwardsOf(service, this.#slices.by("service", key), node);
      const wanted = asked.map((forward) => {
        const allowed = withoutReserved(forward, reserved);
        if (allowed !== forward) this.#options.onReserved(forward);
        return allowed;
      });
      const { forwards, others } = this.#claims.claim(key, service?.metadata.creationTimestamp ?? "", wanted);
      changes.set(key, forwards);
      for (const other of others) {
        // Process it again, even if it was already visited.
        open.delete(other);
        open.add(other);
      }
    }
    return changes;
  }

  /** Works out what is reserved now, and marks the Services that this may concern as changed. */
  #reserve(): Reserved {
    for (const service of this.#services.list())
      if (service.spec?.type !== "ClusterIP" || (service.spec.externalIPs ?? []).length > 0)
        this.#changed.add(keyOf(service));
    return reservedOf({
      nodeAddresses: this.node.allAddresses,
      ports: this.#options.reservedPorts,
      apiServers: this.#slices.by("service", apiService),
    });
  }
}

function serviceOf({ metadata }: EndpointSlice): readonly string[] {
  const name = metadata.labels?.[serviceLabel];
  return name === undefined ? [] : [objectKey(metadata.namespace, name)];
}

function podsOf({ endpoints }: EndpointSlice): readonly string[] {
  return endpoints.flatMap(({ targetRef }) => targetRef?.uid ?? []);
}

/** The node of each endpoint or, if it names none, its address. */
function placesOf({ endpoints }: EndpointSlice): readonly string[] {
  return [...new Set(endpoints.map(({ addresses, nodeName }) => nodeName ?? canonicalAddress(addresses[0] ?? "")))];
}
