// Proves which addresses count as a lost node's, and that an EndpointSlice cannot add others to Keelson's pod range.
import { type EndpointSlice, podNetworkReadyReason } from "@keelson/api";
import { expect, test } from "vitest";
import { nodePlacesOf } from "./node-places.ts";

const slice: EndpointSlice = {
  metadata: {},
  addressType: "IPv4",
  ports: [{ port: 80 }],
  endpoints: [
    ...["10.9.0.5", "192.0.2.1", "192.0.2.2"].map((address) => ({ addresses: [address], nodeName: "lost" })),
    { addresses: ["10.9.0.6"], nodeName: "other" },
  ],
};

test.each([
  [podNetworkReadyReason, "10.0.1.0/24"],
  ["AnotherPlugin", "10.9.0.5/32"],
])("with the network condition %s, the pods are at %s", (reason, podCidr) => {
  const addresses = ["192.0.2.1", "192.0.2.2"].map((address) => ({ type: "InternalIP", address }));
  const status = { addresses, conditions: [{ type: "NetworkUnavailable", status: "False", reason }] };
  const node = { metadata: { name: "lost" }, spec: { podCIDR: "10.0.1.0/24" }, status };
  // A reachable node has the second address too.
  expect(nodePlacesOf({ node, slices: [slice] }, ["192.0.2.1"])).toEqual({
    podCidrs: [podCidr],
    addresses: ["192.0.2.1"],
    endpoints: [{ address: "192.0.2.1", port: 80 }],
  });
});
