// The service controller: keeps a load balancer of the cloud for each LoadBalancer Service without a class. Its
// finalizer is added before the load balancer is created, and removed after it is deleted, so that none is leaked.
import { jsonEqual, keyOf, type Node, resources, type Service, takesLoadBalancerTraffic } from "@keelson/api";
import { serviceStatusWith } from "@keelson/controllers";
import { loadBalancerResyncMs } from "../limits.ts";
import type { LoadBalancer, LoadBalancers } from "../provider.ts";
import { type CloudController, type CloudWorld, recorderOf, write } from "./cloud-controller.ts";

const name = "service-controller";
const type = resources.services;
const finalizer = "service.kubernetes.io/load-balancer-cleanup";

export function serviceController(world: CloudWorld, loadBalancers: LoadBalancers): CloudController {
  const services = world.informers.of(type, { indexes: { balanced: (one) => (needsOne(one) ? ["true"] : []) } });
  const nodes = world.informers.of(resources.nodes);
  const record = recorderOf(world, type, name);
  const setFinalizers = (service: Service, finalizers: readonly string[], why: string): Promise<Service> =>
    write(world, type, service, { patch: { metadata: { finalizers } }, why });
  /** Resolves with `service` itself if its status is already right. */
  const setStatus = async (service: Service, { ingress, isAnnouncedByNodes }: LoadBalancer): Promise<Service> => {
    const next = {
      ingress: ingress.map((entry) => (entry.ip === undefined ? entry : { ipMode: "VIP", ...entry })),
      source: isAnnouncedByNodes ? ("CloudAddressPool" as const) : undefined,
    };
    const status = serviceStatusWith(service, next, world.clock.wallMs());
    if (jsonEqual(status, { loadBalancer: {}, ...service.status })) return service;
    const loadBalancer = { ingress: status.loadBalancer?.ingress ?? null };
    const patch = { status: { loadBalancer, conditions: status.conditions ?? null } };
    return write(world, type, service, { patch, why: "the cloud's load balancer changed", subresource: "status" });
  };
  const ensure = async (found: Service): Promise<void> => {
    const finalizers = [...(found.metadata.finalizers ?? []), finalizer];
    const service = hasFinalizer(found)
      ? found
      : await setFinalizers(found, finalizers, "the Service needs a load balancer");
    const loadBalancer = await loadBalancers.ensure(service, nodes.list().filter(takesLoadBalancerTraffic));
    if ((await setStatus(service, loadBalancer)) !== service)
      record(service, "Normal", "EnsuredLoadBalancer", "Ensured load balancer");
  };
  const remove = async (found: Service): Promise<void> => {
    // The status goes first: the nodes stop announcing the address before another Service can get it.
    const service = await setStatus(found, { ingress: [], isAnnouncedByNodes: false });
    await loadBalancers.delete(service);
    const others = service.metadata.finalizers?.filter((one) => one !== finalizer) ?? [];
    await setFinalizers(service, others, "the Service's load balancer is deleted");
    record(service, "Normal", "DeletedLoadBalancer", "Deleted load balancer");
  };
  return {
    name,
    watch: (enqueue) => [
      services.onChange(({ key, object }) => {
        if (object !== undefined && (needsOne(object) || hasFinalizer(object))) enqueue(key);
      }),
      nodes.onChange(({ object, previous }) => {
        if (jsonEqual(backendOf(object), backendOf(previous))) return;
        for (const service of services.by("balanced", "true")) enqueue(keyOf(service));
      }),
    ],
    reconcile: async (key) => {
      const service = services.get(key);
      if (service === undefined) return undefined;
      if (needsOne(service)) await ensure(service);
      else if (hasFinalizer(service) && service.spec?.loadBalancerClass === undefined) await remove(service);
      return needsOne(service) ? loadBalancerResyncMs : undefined;
    },
    onFailure: (key, message) =>
      record(services.get(key), "Warning", "SyncLoadBalancerFailed", `Error syncing load balancer: ${message}`),
  };
}

function needsOne({ metadata, spec }: Service): boolean {
  const isDeleted = (metadata.deletionTimestamp ?? null) !== null;
  return spec?.type === "LoadBalancer" && spec.loadBalancerClass === undefined && !isDeleted;
}

function hasFinalizer({ metadata }: Service): boolean {
  return metadata.finalizers?.includes(finalizer) === true;
}

function backendOf(node: Node | undefined): unknown {
  return node !== undefined && takesLoadBalancerTraffic(node) ? [node.spec?.providerID, node.status?.addresses] : null;
}
