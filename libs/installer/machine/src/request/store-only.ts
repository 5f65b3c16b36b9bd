// The settings of a store-only machine, from the flags of `keelson join --store-only`.
import { AppError } from "@keelson/base";
import type { FlagValues } from "@keelson/process";
import type { MachineSettings } from "../settings/machine-settings.ts";
import { joinFlags } from "./flags.ts";
import { machineOf } from "./read-request.ts";

/** They configure a Node or an API server. */
const otherFlags = [
  "control-plane",
  "standby",
  "apiserver-bind-port",
  "node-ipv6",
  "node-labels",
  "node-taints",
  "cri-socket",
  "extra-args",
  "disable",
] as const;

/** Throws AppError `cli.usage`. */
export function storeOnlyMachineOf(
  values: FlagValues<typeof joinFlags>,
  warn: (text: string) => void,
): Omit<MachineSettings, "cluster" | "apiServers"> {
  const given = otherFlags.filter((flag) => JSON.stringify(values[flag]) !== JSON.stringify(joinFlags[flag].default));
  if (given.length > 0) {
    const flags = given.map((flag) => `--${flag}`).join(", ");
    throw new AppError("cli.usage", `${flags}: not with --store-only, which runs no kubelet and no API server`);
  }
  // It may come from the environment.
  if (values.runtime !== joinFlags.runtime.default) warn("--runtime has no effect: a store-only machine runs no pods");
  // It cannot issue itself certificates for another address, so it keeps this one.
  return { ...machineOf(values, "store"), runtime: "none", addressIsNamed: true };
}
