// Runs a scenario in which nodes with real containers are lost, and judges what their pods wrote to the outside witness.
import { FailoverCluster } from "./cluster/failover-cluster.ts";
import type { FailoverScenario, Recovery } from "./contract.ts";
import type { RunOptions, RunResult } from "./result.ts";
import { createWaitingStage } from "./waiting-stage.ts";

export async function runFailoverScenario(scenario: FailoverScenario, options: RunOptions): Promise<RunResult> {
  const cluster = await FailoverCluster.start(options.onStart);
  try {
    const startedMs = performance.now();
    const { record, soon, fault } = createWaitingStage(scenario.name, options, false);
    const recoveries: Recovery[] = [];
    const measured = (recovery: Recovery): void => {
      recoveries.push(recovery);
      options.say(`          ${recovery.label}: runs elsewhere after ${(recovery.ms / 1_000).toFixed(1)} s`);
    };
    await scenario.run({ ...record.stage, fault, cluster, soon, measured });
    const { holders } = cluster;
    const interleavings = holders.interleavings("db").map((text) => ({ checker: "holders", text }));
    return {
      scenario,
      startedMs,
      endMs: performance.now(),
      marks: record.marks,
      recoveries,
      checkers: ["holders", "lease", "bystanders", "recovery"],
      violations: [...interleavings, ...record.violations],
      calls: [],
      counts: {
        "writes to the witness": holders.writes,
        "pods of the StatefulSet": new Set(holders.of("db").map(({ uid }) => uid)).size,
        "overlapping pods of the Deployment, which has no fence": holders.interleavings("web").length,
      },
    };
  } finally {
    await cluster.stop();
  }
}
