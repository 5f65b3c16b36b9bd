// Proves that clusters on one machine never share an address, and that a network in use is left alone.
import { expect, test } from "vitest";
import { freeNetwork, machineNetwork, machineNetworksMax, rangesOverlap } from "./machine-network.ts";

test("no two clusters share a range", () => {
  const ranges = Array.from({ length: machineNetworksMax }, (_, index) => {
    const { nodeCidr, podCidr, serviceCidr } = machineNetwork(index);
    return [nodeCidr, podCidr, serviceCidr];
  }).flat();
  const shared = ranges.flatMap((a, i) => ranges.slice(i + 1).filter((b) => rangesOverlap(a, b)));
  expect(shared).toEqual([]);
});

test("ranges overlap when one holds the other", () => {
  expect(rangesOverlap("10.0.0.0/8", "10.96.0.0/16")).toBe(true);
  expect(rangesOverlap("10.96.0.7", "10.96.0.0/16")).toBe(true);
  expect(rangesOverlap("192.168.0.0/24", "192.168.1.0/24")).toBe(false);
  expect(rangesOverlap("0.0.0.0/0", "192.168.1.0/24")).toBe(true);
});

test("the first free network is taken", () => {
  expect(freeNetwork(["192.168.1.0/24"])).toBe(0);
  expect(freeNetwork(["172.30.0.0/24", "10.97.4.0/24"])).toBe(2);
  expect(freeNetwork(["10.0.0.0/8"])).toBeUndefined();
});
