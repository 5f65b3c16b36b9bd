// All scenarios, in the order in which they are listed and run.
import type { Scenario } from "../contract.ts";
import { applicationScenarios } from "./application.ts";
import { controlPlaneScenarios } from "./control-plane.ts";
import { diskScenarios } from "./disks.ts";
import { environmentScenarios } from "./environment.ts";
import { eventLogScenarios } from "./event-log.ts";
import { machineScenarios } from "./machines.ts";
import { networkScenarios } from "./network.ts";
import { nodeScenarios } from "./nodes.ts";
import { operationScenarios } from "./operations.ts";
import { overloadScenario } from "./overload.ts";
import { packetScenarios } from "./packets.ts";
import { processScenarios } from "./processes.ts";
import { slownessScenarios } from "./slowness.ts";

export const scenarios: readonly Scenario[] = [
  ...processScenarios,
  ...networkScenarios,
  ...packetScenarios,
  ...diskScenarios,
  ...slownessScenarios,
  ...environmentScenarios,
  ...operationScenarios,
  ...controlPlaneScenarios,
  ...eventLogScenarios,
  ...nodeScenarios,
  ...applicationScenarios,
  overloadScenario,
  ...machineScenarios,
];
