// The addresses at which the running instances serve Ingresses, read from the EndpointSlices that they publish. A
// stopped or failed instance has no slice, and so no address.
import type { EndpointSlice } from "@keelson/api";
import { externalIpsAnnotation, type Informer, publishedSlices } from "@keelson/control";

export const ingressService = { namespace: "kube-system", name: "ingress" } as const;

export type ServedAddresses = {
  readonly addresses: readonly string[];
  /** These are the addresses of all instances, so any other can be removed. */
  readonly isComplete: boolean;
};

export function servedAddresses(informer: Informer<EndpointSlice>): ServedAddresses {
  const slices = publishedSlices(informer, ingressService);
  const addresses = slices.flatMap(({ metadata, endpoints }) => {
    const external = metadata.annotations?.[externalIpsAnnotation] ?? "";
    return external === "" ? (endpoints ?? []).flatMap((endpoint) => endpoint.addresses) : external.split(",");
  });
  return { addresses: [...new Set(addresses)], isComplete: slices.length > 0 };
}
