// Proves which nodes become WireGuard peers, that the others have no route, and that only what differs is changed.
import { expect, it } from "vitest";
import { encryptedRoutes, wantedRoutes } from "./machine/routes.ts";
import type { OtherNode } from "./node.ts";
import { peerChanges, wantedPeers } from "./peers.ts";

const keyOf = (letter: string): string => `${letter.repeat(42)}A=`;
const own = { publicKey: keyOf("a"), podCidrs: ["10.244.1.0/24"] };

function other(index: number, publicKey: string | undefined, podCidr = `10.244.${index}.0/24`): OtherNode {
  const tunnel = { address: `172.30.0.${index}`, first: `10.244.${index}.0` };
  return { ...tunnel, podCidr, tunnel, publicKey };
}

it("make one peer of both families of a node", () => {
  expect([...wantedPeers([other(2, keyOf("b")), other(2, keyOf("b"), "fd00:2::/64")], own)]).toEqual([
    [keyOf("b"), { endpoint: "172.30.0.2:51821", allowedIps: ["10.244.2.0/24", "fd00:2::/64"] }],
  ]);
});

it.each([
  ["no key", other(3, undefined)],
  ["a malformed key", other(3, "remove")],
  ["a key with a line break", other(3, `${keyOf("c")}\n`)],
  ["this node's key", other(3, own.publicKey)],
  ["another node's key", other(3, keyOf("b"))],
  ["this node's pod CIDR", other(3, keyOf("c"), "10.244.1.0/24")],
])("leave a node with %s unreachable, and the others as they are", (_, node) => {
  const others = [other(2, keyOf("b")), node];
  const peers = wantedPeers(others, own);
  expect(peers).toEqual(wantedPeers(others.slice(0, 1), own));
  const routes = encryptedRoutes(others, own.podCidrs, new Set(peers.get(keyOf("b"))?.allowedIps));
  expect([routes.get("10.244.2.0/24"), routes.get(node.podCidr)]).toEqual(["dev keelson-wg", "unreachable"]);
});

it("give a node that does not encrypt no route to one that does", () => {
  expect(wantedRoutes([other(2, keyOf("b"))], [], () => false).get("10.244.2.0/24")).toBe("unreachable");
});

it("change only where a node has gone or has a new key", () => {
  const before = wantedPeers([other(2, keyOf("b")), other(3, keyOf("c")), other(4, keyOf("d"))], own);
  const after = wantedPeers([other(2, keyOf("b")), other(3, keyOf("e"))], own);
  expect(peerChanges(before, after).map((words) => words.join(" "))).toEqual([
    `peer ${keyOf("c")} remove`,
    `peer ${keyOf("d")} remove`,
    `peer ${keyOf("e")} endpoint 172.30.0.3:51821 allowed-ips 10.244.3.0/24`,
  ]);
});
