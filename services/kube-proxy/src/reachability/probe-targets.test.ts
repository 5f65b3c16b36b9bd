// A node is probed on the path that its endpoints' traffic takes.
import type { EndpointSlice, Node } from "@keelson/api";
import { expect, test } from "vitest";
import { echoAddressOf, endpointAddressesOf } from "./probe-targets.ts";

type Endpoint = EndpointSlice["endpoints"][number];

function peer(endpoints: readonly Partial<Endpoint>[], reason = "PodNetworkIsUp") {
  const node: Node = {
    metadata: { name: "n2" },
    spec: { podCIDRs: ["fd00:2::/64", "10.244.2.0/24"] },
    status: {
      addresses: ["fd00::2", "192.0.2.2"].map((address) => ({ type: "InternalIP", address })),
      conditions: [{ type: "NetworkUnavailable", status: "False", reason }],
    },
  };
  const slice: EndpointSlice = {
    metadata: {},
    addressType: "IPv4",
    ports: [{ protocol: "UDP", port: 53 }, { port: 80 }],
    endpoints: endpoints.map((one, index) => ({ addresses: [`10.244.2.${index + 2}`], nodeName: "n2", ...one })),
  };
  return { node, slices: [slice] };
}

test("a node with ready pods is probed at their gateway, and at two of them", () => {
  const three = peer([{ addresses: ["192.0.2.2"] }, {}, {}, {}]);
  expect(echoAddressOf(three)).toBe("10.244.2.1");
  expect(endpointAddressesOf(three)).toEqual(["10.244.2.3:80", "10.244.2.4:80"]);
});

test.each([
  ["no endpoint", peer([])],
  ["a pod that is being deleted", peer([{ conditions: { ready: true, terminating: true } }])],
  ["a pod that is published before it is ready", peer([{ conditions: { ready: true, serving: false } }])],
  ["a pod in the host's network", peer([{ addresses: ["192.0.2.2"] }])],
  ["only another node's pod", peer([{ nodeName: "n3" }])],
  ["another network plug-in", peer([{}], "FlannelIsUp")],
])("a node with %s may have no gateway, and is probed at its own address", (_, target) => {
  expect(echoAddressOf(target)).toBe("192.0.2.2");
});
