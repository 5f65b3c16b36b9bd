// The scenarios of the store and of a local cluster, in the order in which they are listed and run. run.ts adds those with real
// containers or several machines.
import type { Scenario } from "../contract.ts";
import { controlPlaneScenarios } from "./control-plane.ts";
import { damageScenario } from "./damage.ts";
import { diskScenarios } from "./disks.ts";
import { environmentScenarios } from "./environment.ts";
import { eventLogScenarios } from "./event-log.ts";
import { feedScenario } from "./feed.ts";
import { networkScenarios } from "./network.ts";
import { operationScenarios } from "./operations.ts";
import { packetScenarios } from "./packets.ts";
import { processScenarios } from "./processes.ts";
import { slownessScenarios } from "./slowness.ts";

export const oneMachineScenarios: readonly Scenario[] = [
  ...processScenarios,
  ...networkScenarios,
  ...packetScenarios,
  ...diskScenarios,
  damageScenario,
  ...slownessScenarios,
  ...environmentScenarios,
  ...operationScenarios,
  ...controlPlaneScenarios,
  ...eventLogScenarios,
  feedScenario,
];
