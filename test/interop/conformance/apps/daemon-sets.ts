// DaemonSets: one pod per eligible node, and rolling updates.
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import type { V1ControllerRevision, V1DaemonSet, V1Pod } from "@kubernetes/client-node";
import { isGone, replace, withLabels } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";
import { podsWith, type TestContext } from "../framework/test-context.ts";
import {
  collections,
  hasStatus,
  isListedAndDeleted,
  labels,
  missingImage,
  namesOf,
  pods,
  template,
} from "../framework/workloads.ts";

const { controllerRevisions, daemonSets } = collections;
const path = `${daemonSets}/web`;
const color = "conformance.keelson.dev/color";

function specFor(context: TestContext, more: object = {}, pod: object = {}) {
  return { selector: { matchLabels: labels }, template: template(context, { spec: pod }), ...more };
}

async function start(context: TestContext, more?: object, pod?: object): Promise<void> {
  await context.create(daemonSets, { metadata: { name: "web" }, spec: specFor(context, more, pod) });
}

/** Waits until each of these nodes, and no other, has a ready pod of the set. */
function runsOn(context: TestContext, nodes: readonly (string | undefined)[]): Promise<readonly V1Pod[]> {
  return context.eventually(`a pod on ${nodes.length} nodes`, async () => {
    const found = await pods(context, nodes.length);
    return isDeepStrictEqual(new Set(found.map(({ spec }) => spec?.nodeName)), new Set(nodes)) && found;
  });
}

function everyNode(context: TestContext): readonly (string | undefined)[] {
  return context.nodes.map(({ metadata }) => metadata?.name);
}

async function setImage(context: TestContext, image: string): Promise<void> {
  await context.patch(path, { spec: { template: { spec: { containers: [{ name: "agnhost", image }] } } } });
}

async function hashOf(context: TestContext, revision: number): Promise<string | undefined> {
  const { items } = await context.read<{ items: V1ControllerRevision[] }>(controllerRevisions);
  return items.find((each) => each.revision === revision)?.metadata?.labels?.["controller-revision-hash"];
}

/** Sets or removes a node's colour label. */
async function setColorLabel(context: TestContext, node: string, value: string | null): Promise<void> {
  await context.patch(`/api/v1/nodes/${node}`, { metadata: { labels: { [color]: value } } });
}

/** A DaemonSet's ControllerRevisions support the usual API operations. */
const managesRevisions = async (context: TestContext): Promise<void> => {
  const revisions = async (selector = "app%3Dweb"): Promise<readonly V1ControllerRevision[]> =>
    (await context.read<{ items: V1ControllerRevision[] }>(`${controllerRevisions}?labelSelector=${selector}`)).items;
  await start(context);
  await runsOn(context, everyNode(context));
  const [first] = await revisions();
  const name = first?.metadata?.name as string;
  assert.equal(first?.revision, 1);
  const patched = await context.patch<V1ControllerRevision>(`${controllerRevisions}/${name}`, {
    metadata: { labels: { [name]: "patched" } },
  });
  assert.equal(patched.metadata?.labels?.[name], "patched");

  // A revision created by the test rather than the controller.
  const { data } = await context.read<V1ControllerRevision>(`${controllerRevisions}/${name}`);
  const mine = {
    name: "by-hand",
    labels: { ...labels, "by-hand": "yes" },
    ownerReferences: first.metadata?.ownerReferences,
  };
  await context.create(controllerRevisions, { metadata: mine, data, revision: 2 });
  assert.equal((await revisions()).length, 2);
  const updated = await replace<V1ControllerRevision>(
    context,
    `${controllerRevisions}/by-hand`,
    withLabels({ updated: "yes" }),
  );
  assert.equal(updated.metadata?.labels?.["updated"], "yes");
  await context.remove(`${controllerRevisions}/by-hand`);
  await context.eventually("one revision to be left", async () => (await revisions()).length === 1);

  await context.patch(path, { spec: { template: { spec: { terminationGracePeriodSeconds: 2 } } } });
  const second = await context.eventually("the second revision", async () =>
    (await revisions()).find(({ metadata }) => metadata?.name !== name),
  );
  await context.patch(`${controllerRevisions}/${second.metadata?.name}`, { metadata: { labels: { last: "yes" } } });
  await context.remove(`${controllerRevisions}?labelSelector=${encodeURIComponent(`${name}=patched`)}`);
  await context.eventually("the first revision to be gone", () => isGone(context, `${controllerRevisions}/${name}`));
  assert.equal((await revisions("last%3Dyes")).length, 1);
};

export const tests: Tests = {
  "ControllerRevision [Serial] should manage the lifecycle of a ControllerRevision": managesRevisions,

  "Daemon set [Serial] should run and stop simple daemon": async (context) => {
    await start(context);
    const [first] = await runsOn(context, everyNode(context));
    const name = first?.metadata?.name as string;
    await context.remove(`pods/${name}`);
    await context.eventually("the pod to be gone", () => isGone(context, `pods/${name}`));
    await runsOn(context, everyNode(context));
  },

  "Daemon set [Serial] should run and stop complex daemon": async (context) => {
    const node = context.nodes[0]?.metadata?.name as string;
    await start(context, {}, { nodeSelector: { [color]: "blue" } });
    await context.eventually("the controller to have looked", async () => {
      const { status } = await context.read<V1DaemonSet>(path);
      return status?.observedGeneration === 1 && status.desiredNumberScheduled === 0;
    });
    await runsOn(context, []);
    context.atEnd(() => setColorLabel(context, node, null));
    await setColorLabel(context, node, "blue");
    await runsOn(context, [node]);
    await setColorLabel(context, node, "green");
    await runsOn(context, []);
    await context.patch(path, {
      spec: { updateStrategy: { type: "RollingUpdate" }, template: { spec: { nodeSelector: { [color]: "green" } } } },
    });
    await runsOn(context, [node]);
  },

  "Daemon set [Serial] should retry creating failed daemon pods": async (context) => {
    await start(context);
    const [first] = await runsOn(context, everyNode(context));
    const name = first?.metadata?.name as string;
    await context.patch(`pods/${name}/status`, { status: { phase: "Failed" } });
    await context.eventually("the failed pod to be gone", () => isGone(context, `pods/${name}`));
    await runsOn(context, everyNode(context));
  },

  "Daemon set [Serial] should update pod when spec was updated and update strategy is RollingUpdate": async (
    context,
  ) => {
    await start(context, { updateStrategy: { type: "RollingUpdate" } });
    const before = namesOf(await runsOn(context, everyNode(context)));
    assert.ok((await hashOf(context, 1)) !== undefined);
    const env = [{ name: "VERSION", value: "2" }];
    await context.patch(path, { spec: { template: { spec: { containers: [{ name: "agnhost", env }] } } } });
    const hash = await context.eventually("the second revision", () => hashOf(context, 2));
    await context.eventually("every pod to be new", async () => {
      const now = await podsWith(context, `app=web,controller-revision-hash=${hash}`);
      return now.length === before.length;
    });
    for (const pod of await runsOn(context, everyNode(context))) {
      assert.ok(!before.includes(pod.metadata?.name as string));
      assert.deepEqual(pod.spec?.containers[0]?.env, env);
    }
  },

  "Daemon set [Serial] should rollback without unnecessary restarts": async (context) => {
    await start(context, { updateStrategy: { type: "RollingUpdate" } });
    const before = namesOf(await runsOn(context, everyNode(context)));
    await setImage(context, missingImage);
    const isNew = ({ spec }: V1Pod): boolean => spec?.containers[0]?.image === missingImage;
    await context.eventually("the first pod of the bad image", async () =>
      (await podsWith(context, "app=web")).some(isNew),
    );
    const untouched = namesOf((await podsWith(context, "app=web")).filter((pod) => !isNew(pod)));
    assert.ok(untouched.length > 0);
    await setImage(context, context.image);
    const after = await context.eventually("the set to be back", async () => {
      const found = await runsOn(context, everyNode(context));
      return !found.some(isNew) && namesOf(found);
    });
    for (const name of untouched) assert.ok(before.includes(name) && after.includes(name), `${name} was restarted`);
  },

  "Daemon set [Serial] should list and delete a collection of DaemonSets": (context) =>
    isListedAndDeleted(daemonSets, specFor, context.nodes.length)(context),
  "Daemon set [Serial] should verify changes to a daemon set status": (context) =>
    hasStatus(daemonSets, specFor, context.nodes.length)(context),
};
