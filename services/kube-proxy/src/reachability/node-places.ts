// Works out which addresses stop answering when a node is lost.
import { canonicalAddress } from "@keelson/api";
import type { NodePlaces } from "@keelson/netrules";
import { addressesOf } from "../node-view.ts";
import { keelsonPodCidrsOf, type NodeWithSlices } from "./probe-targets.ts";

/** `addresses` are those of the node that no reachable node has too. */
export function nodePlacesOf({ node, slices }: NodeWithSlices, addresses: readonly string[]): NodePlaces {
  const endpoints = slices
    .filter(({ addressType }) => addressType !== "FQDN")
    .flatMap((slice) =>
      slice.endpoints
        .filter(({ nodeName }) => nodeName === node.metadata.name)
        .map((endpoint) => ({ address: canonicalAddress(endpoint.addresses[0] ?? ""), ports: slice.ports ?? [] })),
    );
  const claimed = new Set(addressesOf(node).map(canonicalAddress));
  const own = new Set(addresses.map(canonicalAddress));
  const podCidrs = keelsonPodCidrsOf(node);
  // Under another network plug-in, only the endpoints tell where the node's pods are.
  const listedPods = endpoints
    .filter(({ address }) => !claimed.has(address))
    .map(({ address }) => `${address}/${address.includes(":") ? 128 : 32}`);
  return {
    podCidrs: podCidrs.length > 0 ? podCidrs : listedPods,
    addresses,
    endpoints: endpoints
      .filter(({ address }) => own.has(address))
      .flatMap(({ address, ports }) => ports.flatMap(({ port }) => (port === undefined ? [] : { address, port }))),
  };
}
