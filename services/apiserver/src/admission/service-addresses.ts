// Checks of Service and endpoint addresses that depend on the server's configuration.
import {
  type Endpoints,
  type EndpointSlice,
  forbidden,
  invalid,
  Problems,
  specialRangeOf,
  stringsAt,
  validateEndpointAddresses,
} from "@keelson/api";
import { type AdmissionPlugin, isCore } from "./admission.ts";

/**
 * Rejects endpoints at unspecified, link-local and loopback addresses with 422, as upstream's validation does. A server that
 * itself listens on loopback belongs to a cluster on one host, where loopback endpoints are the normal case.
 */
export function endpointAddresses({ listenAddress }: { readonly listenAddress: string }): AdmissionPlugin {
  const allowLoopback = specialRangeOf(listenAddress.replaceAll(/^\[|\]?:\d+$/g, "")) === "loopback";
  return {
    name: "EndpointAddresses",
    validate: (request) => {
      const { kind, object, operation } = request;
      const isSlice = kind.group === "discovery.k8s.io" && kind.resource === "endpointslices";
      if (operation === "DELETE" || !(isSlice || isCore(request, "endpoints"))) return undefined;
      const problems = new Problems();
      const old = request.old as Endpoints | EndpointSlice | undefined;
      validateEndpointAddresses(object as Endpoints | EndpointSlice, { old, allowLoopback }, problems);
      return problems.found.length === 0 ? undefined : invalid(kind, object.metadata.name ?? "", problems.found);
    },
  };
}

/** DenyServiceExternalIPs: no Service gets a new external IP; those it has may stay or be removed. */
export const denyServiceExternalIps: AdmissionPlugin = {
  name: "DenyServiceExternalIPs",
  validate: (request) => {
    if (request.operation === "DELETE" || !isCore(request, "services")) return undefined;
    const stored = stringsAt(request.old, "spec", "externalIPs");
    if (stringsAt(request.object, "spec", "externalIPs").every((ip) => stored.includes(ip))) return undefined;
    return forbidden(request.kind, request.name, "Use of external IPs is denied by admission control");
  },
};
