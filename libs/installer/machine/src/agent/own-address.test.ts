// Proves when a machine keeps its address, waits for it, or moves, and where it moves to.
import { expect, test } from "vitest";
import { candidateAddresses, type HostNetwork } from "../host/host-address.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { awaitOwnAddress, chooseAddress, otherNetworkWaitMs, sameNetworkWaitMs } from "./own-address.ts";

const settings = {
  address: "192.0.2.7",
  apiPort: 6443,
  apiServers: ["192.0.2.7:6443", "192.0.2.8:6443"],
  cluster: { podSubnet: "10.244.0.0/16", floatingIp: "192.0.2.100" },
} as unknown as MachineSettings;

/** `LINK CIDR [deprecated]`; wlan0 has the default route. */
function network(...lines: readonly string[]): HostNetwork {
  const addresses = lines.map((line) => {
    const [link = "", address = "", length, flag] = line.split(/[ /]/);
    return { link, address, prefixLength: Number(length), isDeprecated: flag !== undefined };
  });
  return { addresses, defaultLinks: ["wlan0"] };
}

const wlan = "wlan0 198.51.100.5/24";
const [soon, late] = [sameNetworkWaitMs, otherNetworkWaitMs];
const [named, detected] = [{ addressIsNamed: true }, { addressIsNamed: false }];

test.each<[string, Partial<MachineSettings>, readonly string[], number, string | undefined]>([
  ["keeps an address that is there", detected, [wlan, "eth0 192.0.2.7/24"], 0, "192.0.2.7"],
  ["keeps loopback", { address: "127.0.0.2" }, [], 0, "127.0.0.2"],
  ["never replaces a named address", named, [wlan, "eth0 192.0.2.9/24"], 1e9, undefined],
  ["waits for a detected address", detected, [wlan, "eth0 192.0.2.9/24"], soon - 1, undefined],
  ["then prefers the same subnet", detected, [wlan, "eth0 192.0.2.9/24"], soon, "192.0.2.9"],
  [
    "or the same interface",
    { ...detected, addressInterface: "eth0" },
    [wlan, "eth0 203.0.113.4/24"],
    soon,
    "203.0.113.4",
  ],
  ["waits longer before another network", detected, [wlan], late - 1, undefined],
  ["then follows the default route", detected, ["eth1 203.0.113.4/24", wlan], late, "198.51.100.5"],
  ["older settings move within the subnet", {}, [wlan, "eth0 192.0.2.9/24"], soon, "192.0.2.9"],
  ["older settings never leave it", {}, [wlan], 1e9, undefined],
  ["never takes the floating IP", detected, ["eth0 192.0.2.100/24"], late, undefined],
  [
    "nor a pod, bridge or link-local address",
    detected,
    ["x 10.244.1.1/32", "docker0 172.17.0.1/16", "eth0 169.254.3.3/16"],
    late,
    undefined,
  ],
])("%s", (_, own, lines, waitedMs, expected) => {
  expect(chooseAddress({ ...settings, ...own }, network(...lines), waitedMs)?.address).toBe(expected);
});

test("a move replaces the machine's own API server and records the interface", () => {
  expect(chooseAddress(settings, network("eth0 192.0.2.9/24"), soon)).toMatchObject({
    apiServers: ["192.0.2.9:6443", "192.0.2.8:6443"],
    addressInterface: "eth0",
  });
});

test("detection skips a floating IP that came before the machine's own address", () => {
  expect(candidateAddresses(network("wlan0 198.51.100.100/32 deprecated", wlan))[0]?.address).toBe("198.51.100.5");
});

test("the wait names the address, and can be aborted", async () => {
  const stopping = new AbortController();
  const said: string[] = [];
  const waiting = awaitOwnAddress({ ...settings, ...named }, (text) => said.push(text), stopping.signal);
  stopping.abort();
  await expect(waiting).rejects.toThrow("aborted");
  expect(said).toEqual([expect.stringContaining("waiting for the advertised address 192.0.2.7")]);
});
