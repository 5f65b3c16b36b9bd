// `npm run chaos`, and `keelson chaos` in a checkout: all scenarios, including those that need root and the labs of test/.
// An installed copy runs main.ts instead.
import { runApplicationScenario } from "./application-run.ts";
import { ApplicationCluster } from "./cluster/application-cluster.ts";
import { runClusterScenario } from "./cluster-run.ts";
import { runChaosCommand } from "./command.ts";
import { runFailoverScenario } from "./failover-run.ts";
import { runFeedScenario } from "./feed-run.ts";
import { runMachinesScenario } from "./machines-run.ts";
import { runNodesScenario } from "./nodes-run.ts";
import { applicationScenarios } from "./scenarios/application.ts";
import { oneMachineScenarios } from "./scenarios/catalogue.ts";
import { failoverScenario } from "./scenarios/failover.ts";
import { machineScenarios } from "./scenarios/machines.ts";
import { nodeScenarios } from "./scenarios/nodes.ts";
import { overloadScenario } from "./scenarios/overload.ts";
import { sickMemberScenarios } from "./scenarios/sick-member.ts";
import { soak } from "./soak.ts";
import { runStoreScenario } from "./store-run.ts";

await runChaosCommand({
  scenarios: [
    ...oneMachineScenarios,
    ...sickMemberScenarios,
    ...nodeScenarios,
    failoverScenario,
    ...applicationScenarios,
    overloadScenario,
    ...machineScenarios,
  ],
  soak,
  stopSharedCluster: () => ApplicationCluster.stop(),
  run: (scenario, options) => {
    switch (scenario.starts) {
      case "store":
        return runStoreScenario(scenario, options);
      case "cluster":
        return runClusterScenario(scenario, options);
      case "feed":
        return runFeedScenario(scenario, options);
      case "nodes":
        return runNodesScenario(scenario, options);
      case "failover":
        return runFailoverScenario(scenario, options);
      case "machines":
        return runMachinesScenario(scenario, options);
      case "application":
        return runApplicationScenario(scenario, options);
    }
  },
});
