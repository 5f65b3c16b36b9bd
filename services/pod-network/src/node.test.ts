// Proves which nodes count as reachable, and that a kubelet's status updates trigger no sync.
import type { Node } from "@keelson/api";
import { expect, it } from "vitest";
import { differs, usedFieldsOfNode, otherNodes } from "./node.ts";

function node(name: string, podCIDRs: readonly string[], addresses: readonly string[]): Node {
  return {
    metadata: { name },
    spec: { podCIDR: podCIDRs[0], podCIDRs },
    status: { addresses: addresses.map((address) => ({ type: "InternalIP", address })) },
  };
}

it("takes each family from dual-stack nodes, and leaves out those without pods or address", () => {
  const nodes = [
    node("self", ["10.244.1.0/24"], ["172.30.0.11"]),
    node("dual", ["fd00:2::/64", "10.244.2.0/24"], ["fd00::12", "172.30.0.12"]),
    node("no-pods", [], ["172.30.0.13"]),
    node("no-address", ["10.244.4.0/24"], []),
  ];
  const tunnel = { address: "172.30.0.12", first: "10.244.2.0" };
  expect(otherNodes(nodes, "self", 4)).toEqual([{ ...tunnel, podCidr: "10.244.2.0/24", tunnel }]);
  expect(otherNodes(nodes, "self", 6)).toEqual([
    { address: "fd00::12", podCidr: "fd00:2::/64", first: "fd00:2::", tunnel },
  ]);
});

it("tells a new address from a heartbeat", () => {
  const reporting = (address: string, lastHeartbeatTime: string): Node => {
    const { status, ...rest } = node("a", ["10.244.1.0/24"], [address]);
    return { ...rest, status: { ...status, conditions: [{ type: "Ready", status: "True", lastHeartbeatTime }] } };
  };
  const before = reporting("172.30.0.11", "2025-01-01T00:00:00Z");
  const beat = reporting("172.30.0.11", "2025-01-01T00:05:00Z");
  const moved = reporting("172.30.0.12", "2025-01-01T00:00:00Z");
  const isNews = (object: Node): boolean =>
    differs(
      { kind: "updated", key: "a", object, previous: before, revision: 1 },
      (one) => usedFieldsOfNode(one).status,
    );
  expect([isNews(beat), isNews(moved)]).toEqual([false, true]);
});

it.each([
  ["the same range", "10.244.2.0/24"],
  ["a part of it", "10.244.2.128/25"],
  ["a range around it", "10.244.2.0/23"],
  ["a part of this node's range", "10.244.1.16/28"],
  ["everything", "0.0.0.0/0"],
])("keeps a node's traffic from a younger node that claims %s", (_, podCidr) => {
  const created = (one: Node, day: number): Node =>
    usedFieldsOfNode({ ...one, metadata: { ...one.metadata, creationTimestamp: `2026-01-0${day}T00:00:00Z` } });
  const nodes = [
    created(node("a-younger", [podCidr], ["172.30.0.13"]), 2),
    created(node("older", ["10.244.2.0/24"], ["172.30.0.12"]), 1),
    created(node("self", ["10.244.1.0/24"], ["172.30.0.11"]), 3),
    created(node("youngest", ["10.244.3.0/24"], ["172.30.0.14"]), 4),
  ];
  expect(otherNodes(nodes, "self").map(({ address }) => address)).toEqual(["172.30.0.12", "172.30.0.14"]);
});
