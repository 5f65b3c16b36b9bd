// Checks whether a node can encrypt pod traffic, if its cluster is to. Pure.
import { installAdvice } from "@keelson/components";
import { disabledPartsOf } from "@keelson/lifecycle";
import { machinePorts } from "../../listeners.ts";
import type { MachineSettings } from "../../settings/machine-settings.ts";
import { upgradeKernel } from "./check-containers.ts";
import type { HostFacts } from "./facts.ts";
import { fatal, type Finding, warning } from "./finding.ts";

const name = "WireGuard";

export function* checkWireGuard(facts: HostFacts, settings: MachineSettings): Iterable<Finding> {
  const { wireGuard, unavailablePorts, distribution } = facts;
  // It would override the cluster's setting, and get past these checks.
  if (settings.extraArgs?.["pod-network"]?.["encryption"] !== undefined)
    yield fatal(name, "use --pod-encryption instead of --extra-args pod-network.encryption");
  if (settings.cluster.podEncryption === undefined) return;
  if (settings.runtime === "hollow") yield warning(name, "--pod-encryption has no effect on simulated containers");
  if (wireGuard === undefined) return;
  if (disabledPartsOf(settings).includes("pod-network"))
    yield fatal(name, "the cluster encrypts pod traffic, which needs the built-in pod network on every node");
  if (!wireGuard.hasTool)
    yield fatal(name, `--pod-encryption needs the program wg: ${installAdvice(distribution, ["wireguard-tools"])}`);
  if (!wireGuard.hasKernelSupport)
    yield fatal(
      name,
      `--pod-encryption needs the kernel module wireguard (Linux 5.6 or later), and no such link can be created: ${upgradeKernel[distribution]}, then reboot`,
    );
  if (unavailablePorts.some(({ port, code }) => port === machinePorts.wireGuard && code === "EADDRINUSE"))
    yield fatal(
      name,
      `port ${machinePorts.wireGuard}/UDP is in use; if by another WireGuard link, find it: wg show all listen-port`,
    );
}
