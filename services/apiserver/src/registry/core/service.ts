// Services: allocation of cluster IPs and node ports, and the `proxy` subresource.
import { type KubeObject, numberAt, objectsAt, serviceUnavailable, stringAt } from "@keelson/api";
import type { ProxyName } from "@keelson/rest";
import type { Reservations } from "../../allocation/reservations.ts";
import type { ServiceAllocator } from "../../allocation/service-allocator.ts";
import {
  chooseEndpoint,
  type EndpointChooser,
  endpointsOf,
  type ServiceEndpoint,
} from "../../egress/service-endpoints.ts";
import type { Outcome } from "../../outcome.ts";
import type { KindHandlers, KindHooks } from "../../rest/kind-hooks.ts";
import { type Backend, backendAt } from "../../rest/proxy-backend.ts";
import { proxyHandler, type ProxyParts } from "../../rest/proxy.ts";
import type { ObjectStore } from "../../storage/object-store.ts";

export type ServiceParts = { readonly objects: ObjectStore; readonly world: EndpointChooser };

export function serviceHooks(allocator: ServiceAllocator, reservations: Reservations): KindHooks {
  return {
    allocate: (service, old, transaction) => allocator.allocate(service, old, transaction),
    beforeCommit: (service, old, transaction) => reservations.update(service, old, transaction),
    returnsDeleted: true,
  };
}

export const serviceHandlers: KindHandlers<ServiceParts & ProxyParts> = {
  subresources: { proxy: proxyHandler(serviceBackend) },
};

function serviceBackend(parts: ServiceParts, service: KubeObject, { scheme, name, port }: ProxyName): Outcome<Backend> {
  const ports = objectsAt(service, "spec", "ports");
  const byNumber = /^\d+$/.test(port) ? ports.find((own) => numberAt(own, "port") === Number(port)) : undefined;
  if (/^\d+$/.test(port) && byNumber === undefined)
    return { ok: false, status: serviceUnavailable(`no service port ${port} found for service "${name}"`) };
  const only = port === "" && ports.length === 1 ? ports[0] : undefined;
  const portName = stringAt(byNumber ?? only, "name") || (byNumber === undefined ? port : "");
  const found = endpointsOf(parts.objects, service, portName).filter((endpoint) => isOwnPod(parts, service, endpoint));
  const chosen = chooseEndpoint(parts.world, found);
  if (chosen === undefined)
    return { ok: false, status: serviceUnavailable(`no endpoints available for service "${name}"`) };
  return backendAt(parts.objects, scheme, chosen);
}

/** Prevents server-side request forgery: a user who can write endpoints can put any address there. */
function isOwnPod(
  { objects }: ServiceParts,
  service: KubeObject,
  { address, targetName = "" }: ServiceEndpoint,
): boolean {
  const pod = objects.cached(`/registry/pods/${service.metadata.namespace}/${targetName}`)?.object;
  return objectsAt(pod, "status", "podIPs").some((own) => stringAt(own, "ip") === address);
}
