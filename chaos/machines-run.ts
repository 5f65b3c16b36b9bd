// Runs one multi-machine scenario: a client writes continuously from a surviving machine while the faults are injected.
// In the end every machine must be a ready node, and no acknowledged write may be missing. Each fault must have had its alert and
// its incident.
import { AlertWatch } from "./cluster/alert-watch.ts";
import { MachinesCluster, settleMs } from "./cluster/machines-cluster.ts";
import type { MachinesScenario, MachinesStage, Violation } from "./contract.ts";
import type { RunOptions, RunResult } from "./result.ts";
import { createWaitingStage } from "./waiting-stage.ts";

const all = ["cp-1", "cp-2", "cp-3", "worker-1"];

export async function runMachinesScenario(scenario: MachinesScenario, options: RunOptions): Promise<RunResult> {
  const cluster = await MachinesCluster.start(options.onStart);
  const keelson = (...words: readonly string[]) => cluster.keelson("cp-1", ...words);
  const alerts = await AlertWatch.start({ folder: cluster.folder, machines: all, keelson, say: options.say });
  try {
    const result = await runOn(cluster, scenario, options);
    const violations = [...result.violations, ...(await alerts.judge(result.marks))];
    return { ...result, checkers: [...result.checkers, "alerts"], violations };
  } finally {
    await alerts.stop();
  }
}

async function runOn(cluster: MachinesCluster, scenario: MachinesScenario, options: RunOptions): Promise<RunResult> {
  const startedMs = performance.now();
  const { record, soon, fault } = createWaitingStage(scenario.name, options, scenario.measures === "recovery");
  const { stage } = record;
  const heal: MachinesStage["heal"] = (label, act) => stage.heal(label, act, "not");
  const writing = scenario.writer === undefined ? undefined : cluster.write(scenario.writer);
  await stage.sleep(settleMs);
  await scenario.run({ ...stage, fault, heal, cluster, soon });
  const by = scenario.writer ?? "cp-1";
  await soon("all machines are ready", async () => {
    const ready = await cluster.readyNodes(by);
    return all.every((name) => ready.includes(name));
  });
  const written = await writing?.stop();
  const violations: Violation[] = [...record.violations];
  if (written !== undefined) {
    if (scenario.measures === "writes") stage.recovered("writes", written.longestGapMs);
    if (written.acknowledged < 50) violations.push({ checker: "writes", text: `only ${written.acknowledged} writes` });
    for (const name of written.lost)
      violations.push({ checker: "writes", text: `${name} was acknowledged and is missing` });
    for (const error of scenario.mayFail === true ? [] : written.errors)
      violations.push({ checker: "writes", text: error });
  }
  await cluster.kubectl(by, "delete", "configmaps", "--all", "--wait=false");
  return {
    scenario,
    startedMs,
    endMs: performance.now(),
    marks: record.marks,
    recoveries: record.recoveries([], performance.now()),
    checkers: written === undefined ? ["recovery"] : ["recovery", "writes"],
    violations,
    calls: [],
    counts:
      written === undefined
        ? {}
        : {
            "writes acknowledged": written.acknowledged,
            "seconds until the longest gap": Math.round(written.longestGapAtMs / 1000),
          },
  };
}
