// All scenarios, in the order in which they run.
import { cgroups } from "./cgroups/compare-kubelets.ts";
import type { Scenario } from "./scenario.ts";
import { forkBomb, fullDisk, manyPods, memoryBomb } from "./scenarios/exhaustion.ts";
import { nftablesRestart, ufw } from "./scenarios/firewalls.ts";
import { install, reset } from "./scenarios/install.ts";
import { lostMachine } from "./scenarios/lost-machine.ts";
import { nfs } from "./scenarios/nfs.ts";
import { clockJumps, powerCut, reboot } from "./scenarios/restarts.ts";
import { installEarlier, join, upgrade } from "./scenarios/second-machine.ts";
import { upgradeAll } from "./scenarios/upgrade-all.ts";
import { wireGuard } from "./scenarios/wireguard.ts";

export const scenarios: readonly Scenario[] = [
  install,
  reboot,
  powerCut,
  clockJumps,
  memoryBomb,
  forkBomb,
  nftablesRestart,
  ufw,
  fullDisk,
  nfs,
  installEarlier,
  upgrade,
  upgradeAll,
  join,
  wireGuard,
  manyPods,
  reset,
  cgroups,
  lostMachine,
];
