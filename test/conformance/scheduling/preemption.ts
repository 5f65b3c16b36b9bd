// Preemption. Nodes are given an extended resource that no other pod requests.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { V1Node, V1Pod, V1PriorityClass } from "@kubernetes/client-node";
import { isGone, replace } from "../framework/api-operations.ts";
import { ApiError } from "../framework/api.ts";
import type { TestBody, Tests } from "../framework/suite.ts";
import { agnhost, type PodSpec, type Trial } from "../framework/trial.ts";
import { collections, pods, revisionNow } from "../framework/workloads.ts";

const classes = "/apis/scheduling.k8s.io/v1/priorityclasses";
const resource = "conformance.keelson.dev/seats";

/** Names of priority classes, one for each value. */
async function createClasses(trial: Trial, values: readonly number[]): Promise<readonly string[]> {
  const names = values.map((value) => `${trial.namespace}-${value}`);
  for (const [i, name] of names.entries()) {
    await trial.create(classes, { metadata: { name }, value: values[i] });
    trial.atEnd(() => trial.remove(`${classes}/${name}`));
  }
  return names;
}

/** Gives each node `count` of the extended resource until the test ends, and waits until it is allocatable. */
async function offerSeats(trial: Trial, count: string): Promise<void> {
  const paths = trial.nodes.map(({ metadata }) => `/api/v1/nodes/${metadata?.name}`);
  const write = async (amount: string | null): Promise<void> => {
    for (const path of paths) await trial.patch(`${path}/status`, { status: { capacity: { [resource]: amount } } });
    for (const path of paths)
      await trial.eventually("the kubelet to have seen the seats", async () => {
        const { status } = await trial.read<V1Node>(path);
        return status?.allocatable?.[resource] === status?.capacity?.[resource];
      });
  };
  trial.atEnd(() => write(null));
  await write(count);
}

function seated(trial: Trial, seats: string, priorityClassName: string, more: Partial<PodSpec> = {}): PodSpec {
  const resources = { requests: { [resource]: seats }, limits: { [resource]: seats } };
  const containers = [agnhost(trial, ["pause"], { resources })];
  return { terminationGracePeriodSeconds: 0, priorityClassName, containers, ...more };
}

function on(node: string | undefined): Partial<PodSpec> {
  const matchFields = [{ key: "metadata.name", operator: "In", values: [node as string] }];
  const required = { nodeSelectorTerms: [{ matchFields }] };
  return { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } } };
}

function runs(trial: Trial, name: string): Promise<V1Pod> {
  return trial.podUntil(name, `${name} to run`, (pod) => pod.status?.phase === "Running" && pod);
}

async function isLeaving(trial: Trial, name: string): Promise<boolean> {
  const path = `pods/${name}`;
  return (await isGone(trial, path)) || (await trial.read<V1Pod>(path)).metadata?.deletionTimestamp !== undefined;
}

/** Fills all nodes, then checks that `arrive` preempts only the lowest-priority pod. */
async function preemptsTheLowest(trial: Trial, arrive: (highest: string) => Promise<void>): Promise<void> {
  const [low, medium, high] = (await createClasses(trial, [1, 100, 1000])) as [string, string, string];
  await offerSeats(trial, "3");
  const names = trial.nodes.map((_, i) => `victim-${i}`);
  for (const [i, name] of names.entries())
    await trial.pod(seated(trial, "2", i === 0 ? low : medium, on(trial.nodes[i]?.metadata?.name)), { name });
  for (const name of names) await runs(trial, name);
  await arrive(high);
  const left = await Promise.all(names.map((name) => isLeaving(trial, name)));
  assert.deepEqual(left, [true, ...names.slice(1).map(() => false)]);
}

const byCriticalPod: TestBody = (trial) =>
  preemptsTheLowest(trial, async () => {
    const collection = "/api/v1/namespaces/kube-system/pods";
    const path = `${collection}/${trial.namespace}`;
    await trial.create(collection, {
      metadata: { name: trial.namespace },
      spec: seated(trial, "2", "system-cluster-critical"),
    });
    trial.atEnd(() => trial.remove(path));
    const phase = async () => (await trial.read<V1Pod>(path)).status?.phase;
    await trial.eventually("the critical pod to run", async () => (await phase()) === "Running");
  });

/** A finalizer keeps the victim, so that its disruption condition can be checked. */
const saysWhy: TestBody = async (trial) => {
  const [low, high] = (await createClasses(trial, [1, 1000])) as [string, string];
  await offerSeats(trial, "1");
  const here = on(trial.nodes[0]?.metadata?.name);
  const finalizers = ["conformance.keelson.dev/stay"];
  await trial.pod(seated(trial, "1", low, here), { name: "victim", finalizers });
  trial.atEnd(async () => void (await trial.patch("pods/victim", { metadata: { finalizers: null } })));
  await runs(trial, "victim");
  await trial.pod(seated(trial, "1", high, here), { name: "preemptor" });
  const condition = await trial.podUntil("victim", "the victim's disruption condition", ({ metadata, status }) => {
    const target = status?.conditions?.find(({ type }) => type === "DisruptionTarget");
    return metadata?.deletionTimestamp !== undefined && target;
  });
  assert.equal(condition.status, "True");
  assert.equal(condition.reason, "PreemptionByScheduler");
};

/** Three ReplicaSets use 950 of 1000 units. A pod that needs 500 preempts the two of lowest priority, once each. */
const amongReplicaSets: TestBody = async (trial) => {
  const names = await createClasses(trial, [1, 2, 3, 4]);
  await offerSeats(trial, "1000");
  const here = on(trial.nodes[0]?.metadata?.name);
  const beginning = await revisionNow(trial);
  for (const [i, seats] of ["200", "300", "450"].entries()) {
    const labels = { set: `set-${i}` };
    const template = { metadata: { labels }, spec: seated(trial, seats, names[i] as string, here) };
    await trial.create(collections.replicaSets, {
      metadata: { name: `set-${i}` },
      spec: { replicas: 1, selector: { matchLabels: labels }, template },
    });
    await pods(trial, 1, `set=set-${i}`);
  }
  await trial.pod(seated(trial, "500", names[3] as string, here), { name: "preemptor" });
  await trial.podUntil("preemptor", "the preemptor to have a node", ({ spec }) => spec?.nodeName);

  const created = async (): Promise<readonly number[]> => {
    const events = await trial.watch<V1Pod>("pods", beginning, 1);
    const added = events.filter(({ type }) => type === "ADDED").map(({ object }) => object.metadata?.labels?.["set"]);
    return [0, 1, 2].map((i) => added.filter((set) => set === `set-${i}`).length);
  };
  await trial.eventually("successors of the two", async () => (await created()).join() === "2,2,1");
  await sleep(5000);
  assert.deepEqual(await created(), [2, 2, 1]);
};

const priorityClasses: TestBody = async (trial) => {
  const names = await createClasses(trial, [1, 2]);
  const isRefused = (error: unknown): boolean => error instanceof ApiError && error.status === 422;
  const [one, two] = names.map((name) => `${classes}/${name}`) as [string, string];
  await assert.rejects(trial.patch(one, { value: 10 }), isRefused);
  await assert.rejects(
    replace<V1PriorityClass>(trial, two, (old) => ({ ...old, value: 20 })),
    isRefused,
  );
  const description = "updated description";
  await trial.patch(one, { description });
  await replace<V1PriorityClass>(trial, two, (old) => ({ ...old, description }));
  const { items } = await trial.read<{ items: V1PriorityClass[] }>(classes);
  const found = items.filter(({ metadata }) => names.includes(metadata?.name as string));
  assert.deepEqual(
    found.map((each) => [each.value, each.description]),
    [1, 2].map((value) => [value, description]),
  );
};

export const tests: Tests = {
  "SchedulerPreemption [Serial] validates basic preemption works": (trial) =>
    preemptsTheLowest(trial, async (high) => {
      await trial.pod(seated(trial, "2", high), { name: "preemptor" });
      await runs(trial, "preemptor");
    }),
  "SchedulerPreemption [Serial] validates lower priority pod preemption by critical pod": byCriticalPod,
  "SchedulerPreemption [Serial] validates pod disruption condition is added to the preempted pod": saysWhy,
  "SchedulerPreemption [Serial] PreemptionExecutionPath runs ReplicaSets to verify preemption running path":
    amongReplicaSets,
  "SchedulerPreemption [Serial] PriorityClass endpoints verify PriorityClass endpoints can be operated with different HTTP methods":
    priorityClasses,
};
