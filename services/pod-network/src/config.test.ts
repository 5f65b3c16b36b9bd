// Proves that a wrong command line is refused with every cause at once.
import { expect, it } from "vitest";
import { parsePodNetworkConfig } from "./config.ts";

it("names every problem", () => {
  const argv = ["--pod-cidr", "10.244.1.0", "--cluster-cidr=10.0.0.0/8,fd00::/8,fd00::", "--node-ip", "node-1"];
  expect(parsePodNetworkConfig(argv, {})).toEqual({
    ok: false,
    problems: [
      "--kubeconfig is required",
      '--node-ip must be an IPv4 address, not "node-1"',
      '--pod-cidr must be an IPv4 CIDR such as 10.244.0.0/24, or one of each family, not "10.244.1.0"',
      '--cluster-cidr must be a CIDR such as 10.244.0.0/16, not "fd00::"',
    ],
  });
});

it("needs no credentials to clean up", () => {
  expect(parsePodNetworkConfig(["--cleanup"], {})).toMatchObject({ ok: true, config: { cleanup: true } });
});
