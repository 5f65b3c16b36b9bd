// `keelson chaos` in an installed copy: the scenarios that need neither root nor a checkout, and `failover`, which needs root.
// A checkout runs run.ts instead.
import { assert } from "@keelson/base";
import { runClusterScenario } from "./cluster-run.ts";
import { runChaosCommand } from "./command.ts";
import { runFailoverScenario } from "./failover-run.ts";
import { runFeedScenario } from "./feed-run.ts";
import { oneMachineScenarios } from "./scenarios/catalogue.ts";
import { failoverScenario } from "./scenarios/failover.ts";
import { runStoreScenario } from "./store-run.ts";

await runChaosCommand({
  scenarios: [...oneMachineScenarios.filter(({ needs }) => needs !== "root" && needs !== "checkout"), failoverScenario],
  run: (scenario, options) => {
    if (scenario.starts === "store") return runStoreScenario(scenario, options);
    if (scenario.starts === "feed") return runFeedScenario(scenario, options);
    if (scenario.starts === "failover") return runFailoverScenario(scenario, options);
    assert(scenario.starts === "cluster", "an installed scenario starts a store or a local cluster");
    return runClusterScenario(scenario, options);
  },
});
