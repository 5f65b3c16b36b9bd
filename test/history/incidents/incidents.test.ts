// Proves `why` on a few incidents. `main.ts` runs many.
import type { Explanation } from "@keelson/history";
import { expect, test } from "vitest";
import { askHistory } from "../../../services/apiserver/src/testing/history-client.ts";
import { withCluster } from "../cluster.ts";
import { deployment, manifest } from "./application.ts";
import { type Incident, runIncident } from "./incident.ts";
import { Operator } from "./operator.ts";
import { flatten } from "./outcome.ts";

const plain: Omit<Incident, "harm"> = {
  workload: "Deployment",
  features: [],
  hasReadinessProbe: false,
  exitsOnError: true,
  explainsExit: false,
  before: [],
  after: ["pod-deleted"],
};

test.each<[Partial<Incident> & Pick<Incident, "harm">, string, string]>([
  [{ harm: "pool-label-removed", after: ["node-label", "pod-deleted"] }, "named", "Unschedulable"],
  [{ harm: "egress-denied", after: ["log-level"] }, "ranked first", "ContainerExited"],
])(
  "%j: the culprit is %s",
  async (incident, outcome, reason) => {
    const result = await runIncident(1, { ...plain, ...incident });
    expect([result.outcome, flatten(result.waits).at(-1)?.reason]).toEqual([outcome, reason]);
  },
  120_000,
);

test("a crash loop is blamed on its command and not on who deleted a pod, and dates from its beginning", async () => {
  const lingerMs = 6 * 60_000;
  const { waits, culprit, askedMs } = await runIncident(1, { ...plain, harm: "unknown-flag", lingerMs });
  const crash = flatten(waits).at(-1);
  expect(crash).toMatchObject({ reason: "ContainerExited", suspects: [{ change: { user: culprit } }] });
  const minutes = (askedMs - (crash?.sinceMs ?? 0)) / 60_000;
  expect(Math.floor(minutes)).toBe(6);
}, 120_000);

test("an object that keeps its finalizer is traced to whoever removed the controller", async () => {
  const waits = await withCluster({ seed: "finalizer", nodes: 0 }, async (cluster) => {
    const as = (user: string): Operator => new Operator(cluster, user, "Deployment");
    const controller = deployment("backup", { spec: { serviceAccountName: "backup" } });
    await as("ada").create(manifest("Namespace", "shop"), controller, manifest("ConfigMap", "plan"));
    await as("system:serviceaccount:shop:backup").patch("ConfigMap", "plan", {
      metadata: { finalizers: ["example.com/backup"] },
    });
    await as("bob").delete("Deployment", "backup");
    await as("carol").delete("ConfigMap", "plan");
    return (await askHistory<Explanation>(cluster.api, "explanations?namespace=shop&object=configmap/plan")).waits;
  });
  expect(flatten(waits).map(({ reason, change }) => [reason, change?.user])).toEqual([
    ["Terminating", "carol"],
    ["Finalizer", "bob"],
  ]);
}, 120_000);
