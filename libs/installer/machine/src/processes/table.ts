// Every process of a machine, in the order in which `keelson status` lists them. Extra arguments come last, so they override.
import type { ProcessSpec } from "@keelson/supervisor";
import { render, withMonitoring, withoutDisabled } from "@keelson/components";
import { disabledPartsOf } from "@keelson/lifecycle";
import { addOns, apiserver, controlLoops } from "./control-plane.ts";
import { dnsServer } from "./dns.ts";
import { eventLogServer } from "./event-log.ts";
import type { MachineInput } from "./home.ts";
import { logStore } from "./log-store.ts";
import { monitoringOf } from "./monitoring.ts";
import { nodeProcesses } from "./node.ts";
import { storeMember } from "./store.ts";

/** `storeAddresses`: where members of the store are, this machine's first. */
export function machineProcesses(input: MachineInput, storeAddresses: readonly string[]): readonly ProcessSpec[] {
  const { extraArgs, cluster } = input.settings;
  const extra = { ...cluster.extraArgs, ...extraArgs };
  const specs = withoutDisabled(defaultProcesses(input, storeAddresses), disabledPartsOf(input.settings));
  return withMonitoring(specs, monitoringOf(input)).map((spec) => {
    const flags = render(extra[spec.name] ?? {});
    return flags.length === 0 ? spec : { ...spec, args: [...spec.args, ...flags] };
  });
}

function defaultProcesses(input: MachineInput, storeAddresses: readonly string[]): readonly ProcessSpec[] {
  const { settings, natsServer } = input;
  if (settings.role === "store") return [storeMember(input)];
  if (settings.isStandby === true) return [storeMember(input), ...nodeProcesses(input)];
  if (settings.role === "worker") return [dnsServer(input), ...nodeProcesses(input)];
  return [
    ...(natsServer === undefined ? [] : [eventLogServer(input, natsServer), logStore(input, natsServer)]),
    storeMember(input),
    apiserver(input, storeAddresses),
    ...controlLoops(input),
    ...addOns(input),
    ...nodeProcesses(input),
  ];
}
