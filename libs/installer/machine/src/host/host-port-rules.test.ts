// Proves that a reset removes the host port rules of its own pods, and the shared chains only with the last of them.
import { expect, test } from "vitest";
import { planHostPortRemoval } from "./host-port-rules.ts";

const entry = (network: string, id: string): string =>
  String.raw`CNI-HOSTPORT-DNAT -p tcp -m comment --comment "dnat name: \"${network}\" id: \"${id}\"" -j CNI-DN-${id}`;
const hook = "PREROUTING -m addrtype --dst-type LOCAL -j CNI-HOSTPORT-DNAT";
const listing = (...entries: readonly (readonly [string, string])[]): string =>
  [
    "-N DOCKER",
    "-N CNI-HOSTPORT-DNAT",
    ...entries.map(([, id]) => `-N CNI-DN-${id}`),
    "-A PREROUTING -j DOCKER",
    `-A ${hook}`,
    ...entries.map(([network, id]) => `-A ${entry(network, id)}`),
  ].join("\n");

test("with only its own pods, every chain of the plug-in goes", () => {
  const chains = ["CNI-HOSTPORT-DNAT", "CNI-DN-a1", "CNI-DN-b2"];
  expect(planHostPortRemoval(listing(["keelson", "a1"], ["flannel", "b2"]), ["b2"])).toEqual([
    `-D ${hook}`,
    ...chains.map((chain) => `-F ${chain}`),
    ...chains.map((chain) => `-X ${chain}`),
  ]);
});

test("the host ports of other containers stay", () => {
  expect(planHostPortRemoval(listing(["keelson", "a1"], ["podman", "b2"]), [])).toEqual([
    `-D ${entry("keelson", "a1")}`,
    "-F CNI-DN-a1",
    "-X CNI-DN-a1",
  ]);
  expect(planHostPortRemoval("-P PREROUTING ACCEPT\n", [])).toEqual([]);
});
