// The processes of a cluster in the order people expect to read them. How each part runs is said in components/.
import type { ProcessSpec } from "@keelson/supervisor";
import { addOns } from "./components/add-ons.ts";
import { apiserver } from "./components/apiserver.ts";
import type { ComponentInput } from "./components/contract.ts";
import { controlLoop } from "./components/control-loops.ts";
import { eventLogServer } from "./components/event-log.ts";
import { realNode } from "./components/real-nodes.ts";
import { simulatedNodes } from "./components/simulated-nodes.ts";
import { storeMember } from "./components/store.ts";
import { ports } from "./layout.ts";

export function processTable(input: ComponentInput): readonly ProcessSpec[] {
  const { options } = input.identity;
  const list = (count: number, make: (index: number) => ProcessSpec): ProcessSpec[] =>
    Array.from({ length: count }, (_, i) => make(i + 1));
  const storeOnly = list(options.storeMembers, (i) => storeMember(input, i));
  if (options.storeOnly) return storeOnly;
  return [
    ...(input.natsServer === undefined ? [] : list(options.natsServers, (i) => eventLogServer(input, i))),
    ...storeOnly,
    ...list(options.apiservers, (i) => apiserver(input, i)),
    ...list(options.schedulers, (i) => controlLoop(input, "scheduler", i, ports.schedulerHealth(options, i))),
    ...list(options.controllerManagers, (i) =>
      controlLoop(input, "controller-manager", i, ports.controllerManagerHealth(options, i)),
    ),
    ...nodes(input),
  ];
}

function nodes(input: ComponentInput): readonly ProcessSpec[] {
  const { nodes: count } = input.identity.options;
  if (count === 0) return [];
  const { realNodes } = input;
  if (realNodes !== undefined)
    return [
      ...addOns(input, realNodes.network),
      ...realNodes.machines.flatMap((_, i) => realNode(input, realNodes, i + 1)),
    ];
  return simulatedNodes(input);
}
