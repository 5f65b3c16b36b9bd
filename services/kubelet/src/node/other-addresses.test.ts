// Tests which addresses of a host its kubelet publishes besides the node's own.
import { expect, test } from "vitest";
import { otherAddressesOf } from "./other-addresses.ts";

const uplink = ["192.0.2.5/24", "192.0.2.7/24", "192.0.2.99/32", "2001:db8::7/64", "2001:db8::abcd/64", "fe80::1/64"];
const interfaces = [["127.0.0.1/8", "::1/128"], uplink, ["172.17.0.1/16"]];

test.each([
  [["192.0.2.7"], ["192.0.2.5"]],
  [
    ["2001:db8:0::7", "192.0.2.7"],
    ["192.0.2.5", "2001:db8::abcd"],
  ],
  [["172.17.0.1"], []],
  [["127.0.0.1"], []],
])("a node at %j may also send from %j", (nodeIps, expected) => {
  expect(otherAddressesOf(interfaces, nodeIps)).toEqual(expected);
});
