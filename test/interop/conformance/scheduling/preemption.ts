// Preemption. Nodes are given an extended resource that no other pod requests.
import assert from "node:assert/strict";
import { setTimeout as sleep } from "node:timers/promises";
import type { V1Node, V1Pod, V1PriorityClass } from "@kubernetes/client-node";
import { isGone, replace } from "../framework/api-operations.ts";
import { ApiError } from "../framework/api.ts";
import type { TestBody, Tests } from "../framework/suite.ts";
import { agnhost, type PodSpec, type TestContext } from "../framework/test-context.ts";
import { collections, pods, revisionNow } from "../framework/workloads.ts";

const classes = "/apis/scheduling.k8s.io/v1/priorityclasses";
const resource = "conformance.keelson.dev/seats";

/** Names of priority classes, one for each value. */
async function createClasses(context: TestContext, values: readonly number[]): Promise<readonly string[]> {
  const names = values.map((value) => `${context.namespace}-${value}`);
  for (const [i, name] of names.entries()) {
    await context.create(classes, { metadata: { name }, value: values[i] });
    context.atEnd(() => context.remove(`${classes}/${name}`));
  }
  return names;
}

/** Gives each node `count` of the extended resource until the test ends, and waits until it is allocatable. */
async function addExtendedResource(context: TestContext, count: string): Promise<void> {
  const paths = context.nodes.map(({ metadata }) => `/api/v1/nodes/${metadata?.name}`);
  const write = async (amount: string | null): Promise<void> => {
    for (const path of paths) await context.patch(`${path}/status`, { status: { capacity: { [resource]: amount } } });
    for (const path of paths)
      await context.eventually("the kubelet to have seen the seats", async () => {
        const { status } = await context.read<V1Node>(path);
        return status?.allocatable?.[resource] === status?.capacity?.[resource];
      });
  };
  context.atEnd(() => write(null));
  await write(count);
}

function seated(context: TestContext, seats: string, priorityClassName: string, more: Partial<PodSpec> = {}): PodSpec {
  const resources = { requests: { [resource]: seats }, limits: { [resource]: seats } };
  const containers = [agnhost(context, ["pause"], { resources })];
  return { terminationGracePeriodSeconds: 0, priorityClassName, containers, ...more };
}

function on(node: string | undefined): Partial<PodSpec> {
  const matchFields = [{ key: "metadata.name", operator: "In", values: [node as string] }];
  const required = { nodeSelectorTerms: [{ matchFields }] };
  return { affinity: { nodeAffinity: { requiredDuringSchedulingIgnoredDuringExecution: required } } };
}

function runs(context: TestContext, name: string): Promise<V1Pod> {
  return context.podUntil(name, `${name} to run`, (pod) => pod.status?.phase === "Running" && pod);
}

async function isLeaving(context: TestContext, name: string): Promise<boolean> {
  const path = `pods/${name}`;
  return (await isGone(context, path)) || (await context.read<V1Pod>(path)).metadata?.deletionTimestamp !== undefined;
}

/** Fills all nodes, then checks that `arrive` preempts only the lowest-priority pod. */
async function preemptsTheLowest(context: TestContext, arrive: (highest: string) => Promise<void>): Promise<void> {
  const [low, medium, high] = (await createClasses(context, [1, 100, 1000])) as [string, string, string];
  await addExtendedResource(context, "3");
  const names = context.nodes.map((_, i) => `victim-${i}`);
  for (const [i, name] of names.entries())
    await context.pod(seated(context, "2", i === 0 ? low : medium, on(context.nodes[i]?.metadata?.name)), { name });
  for (const name of names) await runs(context, name);
  await arrive(high);
  const left = await Promise.all(names.map((name) => isLeaving(context, name)));
  assert.deepEqual(left, [true, ...names.slice(1).map(() => false)]);
}

const byCriticalPod: TestBody = (context) =>
  preemptsTheLowest(context, async () => {
    const collection = "/api/v1/namespaces/kube-system/pods";
    const path = `${collection}/${context.namespace}`;
    await context.create(collection, {
      metadata: { name: context.namespace },
      spec: seated(context, "2", "system-cluster-critical"),
    });
    context.atEnd(() => context.remove(path));
    const phase = async () => (await context.read<V1Pod>(path)).status?.phase;
    await context.eventually("the critical pod to run", async () => (await phase()) === "Running");
  });

/** A finalizer keeps the victim, so that its disruption condition can be checked. */
const setsDisruptionCondition: TestBody = async (context) => {
  const [low, high] = (await createClasses(context, [1, 1000])) as [string, string];
  await addExtendedResource(context, "1");
  const here = on(context.nodes[0]?.metadata?.name);
  const finalizers = ["conformance.keelson.dev/stay"];
  await context.pod(seated(context, "1", low, here), { name: "victim", finalizers });
  context.atEnd(async () => void (await context.patch("pods/victim", { metadata: { finalizers: null } })));
  await runs(context, "victim");
  await context.pod(seated(context, "1", high, here), { name: "preemptor" });
  const condition = await context.podUntil("victim", "the victim's disruption condition", ({ metadata, status }) => {
    const target = status?.conditions?.find(({ type }) => type === "DisruptionTarget");
    return metadata?.deletionTimestamp !== undefined && target;
  });
  assert.equal(condition.status, "True");
  assert.equal(condition.reason, "PreemptionByScheduler");
};

/** Three ReplicaSets use 950 of 1000 units. A pod that needs 500 preempts the two of lowest priority, once each. */
const amongReplicaSets: TestBody = async (context) => {
  const names = await createClasses(context, [1, 2, 3, 4]);
  await addExtendedResource(context, "1000");
  const here = on(context.nodes[0]?.metadata?.name);
  const beginning = await revisionNow(context);
  for (const [i, seats] of ["200", "300", "450"].entries()) {
    const labels = { set: `set-${i}` };
    const template = { metadata: { labels }, spec: seated(context, seats, names[i] as string, here) };
    await context.create(collections.replicaSets, {
      metadata: { name: `set-${i}` },
      spec: { replicas: 1, selector: { matchLabels: labels }, template },
    });
    await pods(context, 1, `set=set-${i}`);
  }
  await context.pod(seated(context, "500", names[3] as string, here), { name: "preemptor" });
  await context.podUntil("preemptor", "the preemptor to have a node", ({ spec }) => spec?.nodeName);

  const created = async (): Promise<readonly number[]> => {
    const events = await context.watch<V1Pod>("pods", beginning, 1);
    const added = events.filter(({ type }) => type === "ADDED").map(({ object }) => object.metadata?.labels?.["set"]);
    return [0, 1, 2].map((i) => added.filter((set) => set === `set-${i}`).length);
  };
  await context.eventually("successors of the two", async () => (await created()).join() === "2,2,1");
  await sleep(5000);
  assert.deepEqual(await created(), [2, 2, 1]);
};

const priorityClasses: TestBody = async (context) => {
  const names = await createClasses(context, [1, 2]);
  const isRefused = (error: unknown): boolean => error instanceof ApiError && error.status === 422;
  const [one, two] = names.map((name) => `${classes}/${name}`) as [string, string];
  await assert.rejects(context.patch(one, { value: 10 }), isRefused);
  await assert.rejects(
    replace<V1PriorityClass>(context, two, (old) => ({ ...old, value: 20 })),
    isRefused,
  );
  const description = "updated description";
  await context.patch(one, { description });
  await replace<V1PriorityClass>(context, two, (old) => ({ ...old, description }));
  const { items } = await context.read<{ items: V1PriorityClass[] }>(classes);
  const found = items.filter(({ metadata }) => names.includes(metadata?.name as string));
  assert.deepEqual(
    found.map((each) => [each.value, each.description]),
    [1, 2].map((value) => [value, description]),
  );
};

export const tests: Tests = {
  "SchedulerPreemption [Serial] validates basic preemption works": (context) =>
    preemptsTheLowest(context, async (high) => {
      await context.pod(seated(context, "2", high), { name: "preemptor" });
      await runs(context, "preemptor");
    }),
  "SchedulerPreemption [Serial] validates lower priority pod preemption by critical pod": byCriticalPod,
  "SchedulerPreemption [Serial] validates pod disruption condition is added to the preempted pod":
    setsDisruptionCondition,
  "SchedulerPreemption [Serial] PreemptionExecutionPath runs ReplicaSets to verify preemption running path":
    amongReplicaSets,
  "SchedulerPreemption [Serial] PriorityClass endpoints verify PriorityClass endpoints can be operated with different HTTP methods":
    priorityClasses,
};
