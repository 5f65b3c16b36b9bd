// Proves which routes a node keeps, and that a change of the cluster is the smallest change of the routes.
import { expect, it } from "vitest";
import type { OtherNode } from "../node.ts";
import { routeChanges, wantedRoutes } from "./routes.ts";

const own = ["10.244.1.0/24"];
const near = (): boolean => false;

function other(index: number, host: number): OtherNode {
  const tunnel = { address: `172.30.0.${host}`, first: `10.244.${index}.0` };
  return { ...tunnel, podCidr: `10.244.${index}.0/24`, tunnel };
}

it("lead to every other node, far ones through the overlay; free addresses of the own node lead nowhere", () => {
  const far = other(3, 13);
  expect([...wantedRoutes([other(2, 12), far], own, (node) => node === far)]).toEqual([
    ["10.244.1.0/24", "unreachable"],
    ["10.244.2.0/24", "via 172.30.0.12"],
    ["10.244.3.0/24", "via 10.244.3.0 dev keelson-vxlan onlink"],
  ]);
});

it("change only where they differ when two nodes swap addresses and one goes", () => {
  const before = wantedRoutes([other(2, 12), other(3, 13), other(4, 14), other(5, 15)], own, near);
  const after = wantedRoutes([other(2, 13), other(3, 12), other(5, 15)], own, near);
  expect(routeChanges(before, after)).toEqual([
    "route del 10.244.4.0/24 proto 107",
    "route replace 10.244.2.0/24 via 172.30.0.13 proto 107",
    "route replace 10.244.3.0/24 via 172.30.0.12 proto 107",
  ]);
  expect(routeChanges(after, after)).toEqual([]);
});
