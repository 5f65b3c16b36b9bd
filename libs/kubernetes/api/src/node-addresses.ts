// The addresses from which a node's traffic comes. A host with several addresses on one interface does not always send from
// the one in its Node's status: masquerading picks the primary one, and IPv6 prefers a temporary one.
import type { Node } from "./gen/core-v1.ts";
import { canonicalAddress } from "./values/ip-address.ts";

/** The annotation in which a kubelet lists, with commas, the further addresses of its node's interfaces. */
export const otherAddressesAnnotation = "keelson.dev/other-addresses";

/** Those of the status and of the annotation, in canonical form. */
export function sourceAddressesOf({ metadata, status }: Node): readonly string[] {
  const reported = (status?.addresses ?? []).filter(({ type }) => type.endsWith("IP")).map(({ address }) => address);
  const others = metadata.annotations?.[otherAddressesAnnotation]?.split(",") ?? [];
  return [...new Set([...reported, ...others].map(canonicalAddress))];
}
