// Proves that a machine keeps its address while it has it, and takes the present one when it does not.
import { expect, test } from "vitest";
import { hostAddress } from "../host/host-address.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { withPresentAddress } from "./own-address.ts";

const settings = {
  address: "192.0.2.7",
  apiPort: 6443,
  apiServers: ["192.0.2.7:6443", "192.0.2.8:6443"],
} as unknown as MachineSettings;

test("nothing changes while the machine has its address", () => {
  expect(withPresentAddress(settings, ["127.0.0.1", "192.0.2.7"])).toBe(settings);
});

test("machines on loopback keep theirs", () => {
  const own = { ...settings, address: "127.0.0.2" };
  expect(withPresentAddress(own, [])).toBe(own);
});

test("another address takes its place everywhere, if there is one", () => {
  const now = hostAddress();
  const { address, apiServers } = withPresentAddress(settings, ["127.0.0.1"]);
  expect(address).toBe(now ?? "192.0.2.7");
  expect(apiServers).toEqual([`${now ?? "192.0.2.7"}:6443`, "192.0.2.8:6443"]);
});
