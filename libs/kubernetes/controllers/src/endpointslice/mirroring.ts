// Mirrors the user-managed Endpoints of a Service without a selector to EndpointSlices, which proxies and DNS read.
import {
  idlePlan,
  keyOf,
  resources,
  trigger,
  viewIndex,
  type Action,
  type ControllerSpec,
  type Endpoint,
  type EndpointAddress,
  type Endpoints,
  type EndpointSlice,
  type ObjectView,
  type Plan,
  type PlanContext,
} from "@keelson/api";
import { endpointsMax } from "../limits.ts";
import { generatedName, sameJson } from "../shared/names.ts";
import { controllerReference } from "../shared/owners.ts";

const serviceLabel = "kubernetes.io/service-name";
const managedLabel = "endpointslice.kubernetes.io/managed-by";
const manager = "endpointslicemirroring-controller.k8s.io";
const skipLabel = "endpointslice.kubernetes.io/skip-mirror";
const leaderAnnotation = "control-plane.alpha.kubernetes.io/leader";

const mirrors = viewIndex(resources.endpointslices, "mirrored", (slice) => mirroredBy(slice));

function mirroredBy({ metadata }: EndpointSlice): readonly string[] {
  return metadata.labels?.[managedLabel] === manager
    ? [`${metadata.namespace ?? ""}/${metadata.labels[serviceLabel] ?? ""}`]
    : [];
}

export const endpointSliceMirroringController: ControllerSpec = {
  name: "endpointslicemirroring",
  component: "endpoint-slice-mirroring-controller",
  indexes: [mirrors],
  triggers: [
    trigger(resources.endpoints, (change) => [change.key]),
    trigger(resources.services, (change) => [change.key]),
    trigger(resources.endpointslices, (change) =>
      change.kind === "added" ? [] : mirroredBy(change.object ?? change.previous),
    ),
  ],
  plan: planMirrors,
};

/** Reconciles one Endpoints object. */
function planMirrors(view: ObjectView, key: string, context: PlanContext): Plan {
  const endpoints = view.get(resources.endpoints, key);
  const service = view.get(resources.services, key);
  const isWanted =
    endpoints !== undefined &&
    service !== undefined &&
    Object.keys(service.spec?.selector ?? {}).length === 0 &&
    endpoints.metadata.labels?.[skipLabel] !== "true" &&
    endpoints.metadata.annotations?.[leaderAnnotation] === undefined;
  const wanted = isWanted ? slicesOf(endpoints) : [];
  const present = view.by(resources.endpointslices, "mirrored", key);
  const uid = endpoints?.metadata.uid;
  // Endpoints go with their Service. Their slices show that they had one, and were not just created ahead of it.
  if (
    service === undefined &&
    uid !== undefined &&
    present.some(({ metadata }) => metadata.ownerReferences?.[0]?.uid === uid)
  )
    return { steps: [[{ verb: "delete", type: resources.endpoints, key, uid }]], why: "its Service is gone" };
  const left = [...present];
  const actions: Action[] = [];
  for (const slice of wanted) {
    const found = left.findIndex(({ addressType, ports }) =>
      sameJson([addressType, ports], [slice.addressType, slice.ports]),
    );
    const [old] = found < 0 ? [] : left.splice(found, 1);
    if (old === undefined) actions.push(creation(slice, endpoints as Endpoints, context));
    else if (!sameJson([old.endpoints, old.metadata.labels], [slice.endpoints, slice.metadata.labels])) {
      const metadata = { ...old.metadata, labels: slice.metadata.labels };
      const object: EndpointSlice = { ...old, endpoints: slice.endpoints, metadata };
      actions.push({ verb: "update", type: resources.endpointslices, object });
    }
  }
  for (const slice of left)
    actions.push({ verb: "delete", type: resources.endpointslices, key: keyOf(slice), uid: slice.metadata.uid });
  if (actions.length === 0) return idlePlan();
  return {
    steps: [actions],
    why: isWanted ? "mirrors its user-managed Endpoints" : "its Endpoints are no longer mirrored",
  };
}

/** Splits subsets into slices, which have a single address type and a maximum size. */
function slicesOf({ metadata, subsets }: Endpoints): readonly EndpointSlice[] {
  const labels = { ...metadata.labels, [serviceLabel]: metadata.name ?? "", [managedLabel]: manager };
  return (subsets ?? []).flatMap(({ addresses = [], notReadyAddresses = [], ports = [] }) => {
    const all = [
      ...addresses.map((address) => endpointOf(address, true)),
      ...notReadyAddresses.map((address) => endpointOf(address, false)),
    ];
    return ["IPv4", "IPv6"].flatMap((addressType): readonly EndpointSlice[] => {
      const endpoints = all.filter((endpoint) => endpoint.addresses[0]?.includes(":") === (addressType === "IPv6"));
      if (endpoints.length === 0) return [];
      return [{ metadata: { labels }, addressType, endpoints: endpoints.slice(0, endpointsMax), ports }];
    });
  });
}

function endpointOf({ ip, hostname, nodeName, targetRef }: EndpointAddress, ready: boolean): Endpoint {
  return {
    addresses: [ip],
    conditions: { ready },
    ...(hostname === undefined ? {} : { hostname }),
    ...(nodeName === undefined ? {} : { nodeName }),
    ...(targetRef === undefined ? {} : { targetRef }),
  };
}

function creation(slice: EndpointSlice, owner: Endpoints, context: PlanContext): Action {
  const base = `${owner.metadata.name ?? ""}-`;
  const metadata = {
    ...slice.metadata,
    generateName: base,
    name: generatedName(base, context.prng),
    namespace: owner.metadata.namespace ?? "",
    ownerReferences: [controllerReference(resources.endpoints, owner)],
  };
  const object = { ...slice, apiVersion: "discovery.k8s.io/v1", kind: "EndpointSlice", metadata };
  return { verb: "create", type: resources.endpointslices, object };
}
