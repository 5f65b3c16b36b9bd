// Proves which Services are forwarded, and to which of their endpoints.
import type { EndpointSlice, Service } from "@keelson/api";
import { AvoidedNodes } from "@keelson/reachability";
import { describe, expect, it } from "vitest";
import type { ThisNode } from "./endpoints.ts";
import { forwardsOf, type Forward } from "./forward.ts";

type EndpointSpec = Omit<EndpointSlice["endpoints"][number], "addresses">;

const node = { name: "node-1", zone: "a" };

function service(spec: Service["spec"]): Service {
  const ports = [{ name: "http", port: 80, protocol: "TCP" }];
  return { metadata: { namespace: "default", name: "web" }, spec: { clusterIP: "10.96.0.9", ports, ...spec } };
}

/** Endpoints 10.0.0.1, 10.0.0.2 … */
function slice(endpoints: readonly EndpointSpec[], port = 8080): EndpointSlice {
  return {
    metadata: { namespace: "default", name: "web-1" },
    addressType: "IPv4",
    ports: [{ name: "http", port, protocol: "TCP" }],
    endpoints: endpoints.map((endpoint, index) => ({ addresses: [`10.0.0.${index + 1}`], ...endpoint })),
  };
}

function only(forwards: readonly Forward[]): Forward {
  expect(forwards).toHaveLength(1);
  return forwards[0] as Forward;
}

function chosen(endpoints: readonly EndpointSpec[], at: ThisNode = node): readonly string[] {
  return only(forwardsOf(service({}), [slice(endpoints)], at)).everywhere.map(({ address }) => address.slice(-1));
}

const ending = { conditions: { ready: false, serving: true, terminating: true } };
const unready = { conditions: { ready: false, serving: false, terminating: false } };

describe("forwards of a service", () => {
  it("do not exist for headless services, aliases, and those without an address yet", () => {
    expect(forwardsOf(service({ clusterIP: "None" }), [], node)).toEqual([]);
    expect(forwardsOf(service({ type: "ExternalName", externalName: "x.example" }), [], node)).toEqual([]);
    expect(forwardsOf(service({ clusterIP: "" }), [], node)).toEqual([]);
  });

  it("go to ready endpoints; to those that end but still serve when no other is left", () => {
    expect(chosen([{}, ending, unready, { conditions: { ready: true } }])).toEqual(["1", "4"]);
    expect(chosen([ending, unready])).toEqual(["1"]);
    expect(chosen([unready])).toEqual([]);
  });

  it("prefer hints for the node to those for its zone, and fall back when none matches", () => {
    const on = (name: string, zone: string): EndpointSpec => ({
      hints: { forNodes: [{ name }], forZones: [{ name: zone }] },
    });
    expect(chosen([on("node-1", "a"), on("node-2", "a"), on("node-3", "b")])).toEqual(["1"]);
    expect(chosen([{ ...on("node-1", "a"), ...unready }, on("node-2", "a"), on("node-3", "b")])).toEqual(["2"]);
    expect(chosen([on("node-1", "a"), {}])).toEqual(["1", "2"]);
  });

  it("follow hints for the node's zone only when every endpoint has them", () => {
    const forZone = (name: string): EndpointSpec => ({ hints: { forZones: [{ name }] } });
    expect(chosen([forZone("a"), forZone("b")])).toEqual(["1"]);
    expect(chosen([forZone("a"), {}])).toEqual(["1", "2"]);
    expect(chosen([forZone("b"), forZone("b")])).toEqual(["1", "2"]);
    expect(chosen([forZone("a"), forZone("b")], { ...node, zone: "" })).toEqual(["1", "2"]);
  });

  it("take one port name from slices with different numbers", () => {
    const forward = only(forwardsOf(service({}), [slice([{}], 6443), slice([{}], 6444)], node));
    expect(forward.everywhere).toEqual([
      { address: "10.0.0.1", port: 6443 },
      { address: "10.0.0.1", port: 6444 },
    ]);
  });

  it("tell the endpoints of this node", () => {
    const forward = only(forwardsOf(service({}), [slice([{ nodeName: "node-1" }, { nodeName: "node-2" }])], node));
    expect(forward.here).toEqual([{ address: "10.0.0.1", port: 8080 }]);
  });

  it("exist once for each address family", () => {
    const forwards = forwardsOf(service({ clusterIPs: ["10.96.0.9", "fd00::9"], externalIPs: ["fd01::1"] }), [], node);
    expect(forwards.map(({ family, externalIps }) => [family, externalIps.length])).toEqual([
      [4, 0],
      [6, 1],
    ]);
  });
});

describe("the annotation load-balancer-source-ranges", () => {
  it.each([
    ["restricts the clients", " 10.0.0.0/8, 192.0.2.0/24 ", undefined, ["10.0.0.0/8", "192.0.2.0/24"]],
    ["admits nobody of a family that it does not name", "2001:db8::/64", undefined, []],
    ["yields to the field", "10.0.0.0/8", ["192.0.2.0/24"], ["192.0.2.0/24"]],
    ["admits everybody when it is blank", " ", undefined, undefined],
  ])("%s", (_, annotation, loadBalancerSourceRanges, allowed) => {
    const { metadata, spec } = service({ type: "LoadBalancer", loadBalancerSourceRanges });
    const annotated = {
      metadata: { ...metadata, annotations: { "service.beta.kubernetes.io/load-balancer-source-ranges": annotation } },
      spec,
      status: { loadBalancer: { ingress: [{ ip: "203.0.113.7" }] } },
    };
    expect(only(forwardsOf(annotated, [], node)).sourceRanges.get("203.0.113.7")).toEqual(allowed);
  });
});

describe("an endpoint on an unreachable node", () => {
  const lost = { name: "lost", verdict: "unreachable", addresses: ["10.0.0.3"], isAnnounced: true } as const;
  const filtered = { name: "filtered", verdict: "unknown", addresses: [], isAnnounced: true } as const;
  const at = { ...node, avoided: new AvoidedNodes([lost, filtered]) };
  const inZone = (name: string) => ({ hints: { forZones: [{ name }] } });

  it("is left out, by its node's name or by the node's own address", () => {
    expect(chosen([{ nodeName: "lost" }, { nodeName: "filtered" }, {}, {}], at)).toEqual(["2", "4"]);
  });

  it("stays if no other is ready", () => {
    expect(chosen([{ nodeName: "lost" }, { nodeName: "lost" }], at)).toEqual(["1", "2"]);
    expect(chosen([{ nodeName: "lost" }, { nodeName: "other", ...ending }], at)).toEqual(["1"]);
  });

  it("gives way to another zone", () => {
    const endpoints = [
      { nodeName: "lost", ...inZone("a") },
      { nodeName: "other", ...inZone("b") },
    ];
    expect(chosen(endpoints)).toEqual(["1"]);
    expect(chosen(endpoints, at)).toEqual(["2"]);
  });
});
