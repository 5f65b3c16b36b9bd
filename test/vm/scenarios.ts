// All scenarios, in the order in which they run.
import { cgroups } from "./cgroups/compare-kubelets.ts";
import type { Scenario } from "./scenario.ts";
import { forkBomb, fullDisk, manyPods, memoryBomb } from "./scenarios/exhaustion.ts";
import { nftablesRestart, ufw } from "./scenarios/firewalls.ts";
import { install, reset } from "./scenarios/install.ts";
import { clockJumps, powerCut, reboot, serviceRestart } from "./scenarios/restarts.ts";
import { join, upgrade } from "./scenarios/second-machine.ts";

export const scenarios: readonly Scenario[] = [
  install,
  serviceRestart,
  reboot,
  powerCut,
  clockJumps,
  memoryBomb,
  forkBomb,
  nftablesRestart,
  ufw,
  fullDisk,
  upgrade,
  join,
  manyPods,
  reset,
  cgroups,
];
