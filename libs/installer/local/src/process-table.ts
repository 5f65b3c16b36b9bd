// The processes of a local cluster, in the order in which `keelson status` lists them.
import { withMonitoring, withoutDisabled } from "@keelson/components";
import type { ProcessSpec } from "@keelson/supervisor";
import { withExtraArgs } from "./extra-args.ts";
import {
  apiserver,
  cloudControllerManagers,
  controllerManager,
  natsServers,
  scheduler,
  storeMember,
} from "./profile/control-plane.ts";
import { numbered, type ProfileInput } from "./profile/input.ts";
import { logStores } from "./profile/log-store.ts";
import { monitoringOf } from "./profile/monitoring.ts";
import { addOns, realNodes } from "./profile/real-nodes.ts";
import { simulatedNodes } from "./profile/simulated-nodes.ts";

export function processTable(input: ProfileInput): readonly ProcessSpec[] {
  return withExtraArgs(defaultProcesses(input), input.identity.options.extraArgs);
}

function defaultProcesses(input: ProfileInput): readonly ProcessSpec[] {
  const { options } = input.identity;
  const store = numbered(options.storeMembers, (i) => storeMember(input, i));
  if (options.storeOnly) return store;
  const specs = [
    ...natsServers(input),
    ...logStores(input),
    ...store,
    ...numbered(options.apiservers, (i) => apiserver(input, i)),
    ...numbered(options.schedulers, (i) => scheduler(input, i)),
    ...numbered(options.controllerManagers, (i) => controllerManager(input, i)),
    ...cloudControllerManagers(input),
    ...withoutDisabled(nodes(input), options.disabled),
  ];
  return withMonitoring(specs, monitoringOf(input));
}

function nodes(input: ProfileInput): readonly ProcessSpec[] {
  if (input.identity.options.nodes === 0) return [];
  if (input.realNodes === undefined) return simulatedNodes(input);
  return [...addOns(input, input.realNodes), ...realNodes(input, input.realNodes)];
}
