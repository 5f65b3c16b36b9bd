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
  const before = node("a", ["10.244.1.0/24"], ["172.30.0.11"]);
  const beat: Node = { ...before, status: { ...before.status, conditions: [{ type: "Ready", status: "True" }] } };
  const moved = node("a", ["10.244.1.0/24"], ["172.30.0.12"]);
  const isNews = (object: Node): boolean =>
    differs(
      { kind: "updated", key: "a", object, previous: before, revision: 1 },
      (one) => usedFieldsOfNode(one).status,
    );
  expect([isNews(beat), isNews(moved)]).toEqual([false, true]);
});
