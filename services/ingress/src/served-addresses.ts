// The addresses under which the running instances serve Ingresses, read from the EndpointSlices they publish. An instance
// that stops or is lost has no slice, and so no address.
import type { EndpointSlice } from "@keelson/api";
import { externalIpsAnnotation, type Informer, publishedSlices } from "@keelson/control";

export const ingressService = { namespace: "kube-system", name: "ingress" } as const;

export function servedAddresses(slices: Informer<EndpointSlice>): readonly string[] {
  const addresses = publishedSlices(slices, ingressService).flatMap(({ metadata, endpoints }) => {
    const external = metadata.annotations?.[externalIpsAnnotation] ?? "";
    return external === "" ? (endpoints ?? []).flatMap((endpoint) => endpoint.addresses) : external.split(",");
  });
  return [...new Set(addresses)];
}
