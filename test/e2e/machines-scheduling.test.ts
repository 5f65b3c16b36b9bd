// Proves that a cluster made by `init` uses a scheduler configuration file, and that its descheduler gives a returning
// node its share only as far as a PodDisruptionBudget allows.
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, test } from "vitest";
import { MachineLab } from "../fixtures/machines/machine-lab.ts";
import { eventually, onPath, temporaryDirectory } from "./local-cluster.ts";

const configuration = `apiVersion: kubescheduler.config.k8s.io/v1
kind: KubeSchedulerConfiguration
profiles:
  - schedulerName: default-scheduler
  - schedulerName: workers
    pluginConfig:
      - name: NodeAffinity
        args:
          addedAffinity:
            requiredDuringSchedulingIgnoredDuringExecution:
              nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [w-2]}]}]
`;

test.skipIf(!onPath("kubectl"))("profiles and the descheduler on machines", { timeout: 400_000 }, async () => {
  const [lab, folder] = [new MachineLab("127.9.47"), temporaryDirectory("scheduling")];
  const [first, worker] = [lab.machine("cp-1"), lab.machine("w-2")];
  const kubectl = async (...words: string[]): Promise<string> => {
    const { code, out, err } = await lab.kubectl(first, ...words);
    if (code !== 0) throw new Error(err);
    return out;
  };
  const until = (selector: string, nodes: string) =>
    eventually(
      `${selector} on ${nodes}`,
      async () => {
        const found = await kubectl("get", "pods", "-l", selector, "-o", "jsonpath={.items[*].spec.nodeName}");
        return found.split(" ").sort().join() === nodes;
      },
      120_000,
    );
  try {
    const file = join(folder, "scheduler.yaml");
    writeFileSync(file, configuration);
    const extraArgs = `--extra-args=scheduler.config=${file},scheduler.descheduler-interval=1s`;
    const lines = await lab.init(first, extraArgs, "--node-taints=none");
    await kubectl("create", "deployment", "web", "--image=web", "--replicas=4");
    await kubectl("create", "pdb", "web", "--selector=app=web", "--min-available=4");
    await until("app=web", "cp-1,cp-1,cp-1,cp-1");
    await lab.join(worker, lines.worker);
    const log = join(first.dataDir, "logs/scheduler.log");
    await eventually(
      "a refused eviction",
      async () => readFileSync(log, "utf8").includes("disruption budget"),
      120_000,
    );
    await until("app=web", "cp-1,cp-1,cp-1,cp-1");
    await kubectl("patch", "pdb", "web", "-p", '{"spec":{"minAvailable":3}}');
    await until("app=web", "cp-1,cp-1,w-2,w-2");
    const overrides = '--overrides={"spec":{"schedulerName":"workers"}}';
    for (const name of ["a", "b", "c"]) await kubectl("run", name, "--image=web", "--labels=app=own", overrides);
    await until("app=own", "w-2,w-2,w-2");
    const events = await kubectl("get", "events", "--field-selector=reason=Descheduled", "-o", "name");
    expect(events.trim().split("\n")).toHaveLength(2);
  } finally {
    await lab.close([first, worker]);
    rmSync(folder, { recursive: true });
  }
});
