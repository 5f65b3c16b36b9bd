// A node is lost in one way after another, with a Deployment's pod and a fenced StatefulSet's pod on it. Both write their
// identity to a witness outside the cluster, which a partition leaves within their reach.
import { failoverAnnotation, fenceLeaseOf, fenceOf, type Lease, neverSuspendedLabel, type Node } from "@keelson/api";
import { AppError, must } from "@keelson/base";
import type { Tenure } from "../checkers/holders.ts";
import type { Direction, FailoverCluster } from "../cluster/failover-cluster.ts";
import type { FailoverScenario, FailoverStage } from "../contract.ts";

type Loss = {
  readonly name: string;
  readonly begin: (cluster: FailoverCluster, node: string) => Promise<unknown>;
  readonly end: (cluster: FailoverCluster, node: string) => Promise<unknown>;
};

const partition = (name: string, ...directions: readonly Direction[]): Loss => ({
  name,
  begin: (cluster, node) => cluster.partition(node, directions),
  end: (cluster, node) => cluster.rejoin(node),
});

const losses: readonly Loss[] = [
  partition("is cut off", "in", "out"),
  {
    name: "loses power",
    begin: (cluster, node) => cluster.keelson("node", "stop", "--force", node),
    end: (cluster, node) => cluster.powerOn(node),
  },
  {
    name: "is cut off while its kubelet is frozen",
    // A node's kubelet has the node's name.
    begin: (cluster, node) => cluster.keelson("pause", node).then(() => cluster.partition(node, ["in", "out"])),
    end: (cluster, node) => cluster.rejoin(node).then(() => cluster.keelson("resume", node)),
  },
  partition("hears nobody", "in"),
  partition("is heard by nobody", "out"),
];

const webObjectiveMs = 10_000;
const storeOutageMs = 15_000;
/** A pod that has not written for this long has stopped, or is paused. */
const silenceMs = 3_000;
const failoverLimitMs = 60_000;

export const failoverScenario: FailoverScenario = {
  name: "failover",
  starts: "failover",
  fault:
    "the store stands still; then a node is cut off, loses power, is frozen and cut off, or is cut off in one direction",
  invariant:
    "two pods of a fenced StatefulSet never interleave, and a fenced pod loses its Lease; without the store, no pod is paused or replaced",
  objectiveMs: 15_000,
  objective: `until the StatefulSet's pod writes from another node; for a Deployment's, ${webObjectiveMs} ms`,
  needs: "root",
  seconds: 100,
  run: async (stage) => {
    // The nodes share this machine, so its suspension would stop them all.
    await stage.cluster.kubectl(["label", "nodes", "--all", `${neverSuspendedLabel}=true`]);
    await stage.cluster.kubectl(["apply", "-f", "-"], {
      apiVersion: "v1",
      kind: "List",
      items: objects(stage.cluster),
    });
    await settle(stage);
    await outliveStore(stage);
    for (let round = 0; ; round++) {
      await lose(stage, must(losses[round % losses.length], "there is a loss"));
      await settle(stage);
      if (!stage.timeFor(15_000)) return;
    }
  },
};

async function outliveStore(stage: FailoverStage): Promise<void> {
  const { cluster, sleep, violation } = stage;
  const store = cluster.processOfKind("store");
  const { uid } = holderOf(cluster, "db");
  await stage.fault(`${store} stands still`, () => cluster.keelson("pause", store));
  await sleep(storeOutageMs);
  if (!isWriting(cluster, "db")) violation("bystanders", "the fenced pod is paused while the store stands still");
  await stage.heal(`${store} goes on`, () => cluster.keelson("resume", store));
  await sleep(storeOutageMs);
  if (holderOf(cluster, "db").uid !== uid || cluster.holders.of("web").length > 1)
    violation("bystanders", "a pod was replaced because the store stood still");
}

async function lose(stage: FailoverStage, loss: Loss): Promise<void> {
  const { cluster, soon } = stage;
  const { node } = holderOf(cluster, "db");
  await moveWebTo(stage, node);
  const token = await takeLease(cluster);
  const known = new Set(["db", "web"].flatMap((identity) => cluster.holders.of(identity).map(({ uid }) => uid)));
  const successorOf = (identity: string): Tenure | undefined =>
    cluster.holders.of(identity).find(({ uid }) => !known.has(uid));
  // The times include the command that injects the fault.
  const lostMs = performance.now();
  await stage.fault(`${node} ${loss.name}`, () => loss.begin(cluster, node));
  for (const [identity, objectiveMs] of [
    ["db", undefined],
    ["web", webObjectiveMs],
  ] as const) {
    await soon(
      `${identity} runs elsewhere`,
      () => Promise.resolve(successorOf(identity) !== undefined),
      failoverLimitMs,
    );
    const firstMs = successorOf(identity)?.firstMs;
    if (firstMs !== undefined)
      stage.measured({ label: `${identity}: ${node} ${loss.name}`, ms: firstMs - lostMs, objectiveMs });
  }
  await checkLease(stage, token);
  await stage.heal(`${node} is back`, () => loss.end(cluster, node));
}

async function moveWebTo({ cluster, soon }: FailoverStage, node: string): Promise<void> {
  if (holderOf(cluster, "web").node === node) return;
  const others = cluster.nodes.filter((other) => other !== node);
  await cluster.kubectl(["cordon", ...others]);
  await cluster.kubectl(["delete", "pod", "--selector=app=web"]);
  await soon(`web runs on ${node}`, () => Promise.resolve(holderOf(cluster, "web").node === node));
  await cluster.kubectl(["uncordon", ...others]);
}

/** Takes a Lease as the StatefulSet's pod would, and returns that pod's token. */
async function takeLease(cluster: FailoverCluster): Promise<string> {
  const token = await cluster.kubectl([
    "create",
    "token",
    "default",
    "--bound-object-kind=Pod",
    "--bound-object-name=db-0",
  ]);
  await writeLease(cluster, token);
  return token;
}

function writeLease(cluster: FailoverCluster, token: string): Promise<string> {
  const patch = { spec: { holderIdentity: "db-0", leaseDurationSeconds: 3_600 } };
  return cluster.kubectlWithToken(token, ["patch", "lease", "db", "--type=merge", `--patch=${JSON.stringify(patch)}`]);
}

async function checkLease({ cluster, violation }: FailoverStage, token: string): Promise<void> {
  const { spec } = JSON.parse(await cluster.kubectl(["get", "lease", "db", "--output=json"])) as Lease;
  if (spec?.holderIdentity === "db-0") violation("lease", "the fenced pod still holds its Lease");
  try {
    await writeLease(cluster, token);
    violation("lease", "a write with the fenced pod's token was accepted");
  } catch (error) {
    if (!(error instanceof AppError && error.code === "chaos.command")) throw error;
  }
}

/** Waits until both pods write, the fenced one would fail over, and no Node shows anything of a loss. */
async function settle({ cluster, soon }: FailoverStage): Promise<void> {
  await soon("the cluster is whole, without a taint", async () => {
    const list = JSON.parse(await cluster.kubectl(["get", "nodes", "--output=json"])) as {
      readonly items: readonly Node[];
    };
    const isCalm = (node: Node): boolean => fenceOf(node) === undefined && (node.spec?.taints ?? []).length === 0;
    const { uid } = holderOf(cluster, "db");
    const leases = list.items.flatMap((node) => fenceLeaseOf(node) ?? []);
    const isGuarded = leases.some(({ pods, witnesses }) => witnesses.length > 0 && pods.some((one) => one.uid === uid));
    const pods = await cluster.kubectl(["get", "pods", "--output=name"]);
    const areWriting = isWriting(cluster, "db") && isWriting(cluster, "web");
    return list.items.every(isCalm) && isGuarded && areWriting && pods.split("\n").length === 2;
  });
}

function holderOf({ holders }: FailoverCluster, identity: string): Tenure {
  const newest = holders.of(identity).at(-1);
  if (newest === undefined) throw new AppError("chaos.command", `no pod has written as ${identity}`);
  return newest;
}

function isWriting({ holders }: FailoverCluster, identity: string): boolean {
  return performance.now() - (holders.of(identity).at(-1)?.lastMs ?? -Infinity) < silenceMs;
}

function objects({ image, witnessUrl }: FailoverCluster): readonly object[] {
  const field = (name: string, fieldPath: string): object => ({ name, valueFrom: { fieldRef: { fieldPath } } });
  const workload = (kind: string, name: string, annotations: object): object => {
    const write = `while :; do timeout 1 wget -q -O /dev/null ${witnessUrl}/${name}/$POD/$NODE; sleep 0.1; done`;
    const env = [field("POD", "metadata.uid"), field("NODE", "spec.nodeName")];
    const spec = { terminationGracePeriodSeconds: 1, containers: [{ name, image, env, command: ["sh", "-c", write] }] };
    const template = { metadata: { labels: { app: name }, annotations }, spec };
    return {
      apiVersion: "apps/v1",
      kind,
      metadata: { name },
      spec: { selector: { matchLabels: { app: name } }, template },
    };
  };
  const rbac = "rbac.authorization.k8s.io";
  const named = { metadata: { name: "db" } };
  return [
    workload("Deployment", "web", {}),
    workload("StatefulSet", "db", { [failoverAnnotation]: "fence" }),
    { apiVersion: "coordination.k8s.io/v1", kind: "Lease", ...named },
    {
      apiVersion: `${rbac}/v1`,
      kind: "Role",
      ...named,
      rules: [{ apiGroups: ["coordination.k8s.io"], resources: ["leases"], verbs: ["get", "patch"] }],
    },
    {
      apiVersion: `${rbac}/v1`,
      kind: "RoleBinding",
      ...named,
      roleRef: { apiGroup: rbac, kind: "Role", name: "db" },
      subjects: [{ kind: "ServiceAccount", name: "default", namespace: "default" }],
    },
  ];
}
