// Whether a machine has its kernel to itself. Machines that share a host, under another root or in namespaces of their
// own, must leave its sysctls and cgroups alone.
import { readlinkSync } from "node:fs";
import type { MachineFiles } from "../files.ts";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { forwardsPodTraffic } from "./pod-forwarding.ts";

export function ownsHost(files: MachineFiles, settings: MachineSettings): boolean {
  return forwardsPodTraffic(settings) && isHostItself(files);
}

export function isHostItself({ root }: MachineFiles): boolean {
  try {
    return root === "/" && readlinkSync("/proc/self/ns/net") === readlinkSync("/proc/1/ns/net");
  } catch {
    return false; // not root, or not Linux
  }
}
