// DaemonSets: one pod per eligible node, and rolling updates.
import assert from "node:assert/strict";
import { isDeepStrictEqual } from "node:util";
import type { V1ControllerRevision, V1DaemonSet, V1Pod } from "@kubernetes/client-node";
import { isGone, replace, withLabels } from "../framework/api-operations.ts";
import type { Tests } from "../framework/suite.ts";
import { podsWith, type Trial } from "../framework/trial.ts";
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

function specFor(trial: Trial, more: object = {}, pod: object = {}) {
  return { selector: { matchLabels: labels }, template: template(trial, { spec: pod }), ...more };
}

async function start(trial: Trial, more?: object, pod?: object): Promise<void> {
  await trial.create(daemonSets, { metadata: { name: "web" }, spec: specFor(trial, more, pod) });
}

/** Waits until each of these nodes, and no other, has a ready pod of the set. */
function runsOn(trial: Trial, nodes: readonly (string | undefined)[]): Promise<readonly V1Pod[]> {
  return trial.eventually(`a pod on ${nodes.length} nodes`, async () => {
    const found = await pods(trial, nodes.length);
    return isDeepStrictEqual(new Set(found.map(({ spec }) => spec?.nodeName)), new Set(nodes)) && found;
  });
}

function everyNode(trial: Trial): readonly (string | undefined)[] {
  return trial.nodes.map(({ metadata }) => metadata?.name);
}

async function setImage(trial: Trial, image: string): Promise<void> {
  await trial.patch(path, { spec: { template: { spec: { containers: [{ name: "agnhost", image }] } } } });
}

async function hashOf(trial: Trial, revision: number): Promise<string | undefined> {
  const { items } = await trial.read<{ items: V1ControllerRevision[] }>(controllerRevisions);
  return items.find((each) => each.revision === revision)?.metadata?.labels?.["controller-revision-hash"];
}

/** Sets or removes a node's colour label. */
async function paint(trial: Trial, node: string, value: string | null): Promise<void> {
  await trial.patch(`/api/v1/nodes/${node}`, { metadata: { labels: { [color]: value } } });
}

/** A DaemonSet's ControllerRevisions support the usual API operations. */
const managesRevisions = async (trial: Trial): Promise<void> => {
  const revisions = async (selector = "app%3Dweb"): Promise<readonly V1ControllerRevision[]> =>
    (await trial.read<{ items: V1ControllerRevision[] }>(`${controllerRevisions}?labelSelector=${selector}`)).items;
  await start(trial);
  await runsOn(trial, everyNode(trial));
  const [first] = await revisions();
  const name = first?.metadata?.name as string;
  assert.equal(first?.revision, 1);
  const patched = await trial.patch<V1ControllerRevision>(`${controllerRevisions}/${name}`, {
    metadata: { labels: { [name]: "patched" } },
  });
  assert.equal(patched.metadata?.labels?.[name], "patched");

  // A revision created by the test rather than the controller.
  const { data } = await trial.read<V1ControllerRevision>(`${controllerRevisions}/${name}`);
  const mine = {
    name: "by-hand",
    labels: { ...labels, "by-hand": "yes" },
    ownerReferences: first.metadata?.ownerReferences,
  };
  await trial.create(controllerRevisions, { metadata: mine, data, revision: 2 });
  assert.equal((await revisions()).length, 2);
  const updated = await replace<V1ControllerRevision>(
    trial,
    `${controllerRevisions}/by-hand`,
    withLabels({ updated: "yes" }),
  );
  assert.equal(updated.metadata?.labels?.["updated"], "yes");
  await trial.remove(`${controllerRevisions}/by-hand`);
  await trial.eventually("one revision to be left", async () => (await revisions()).length === 1);

  await trial.patch(path, { spec: { template: { spec: { terminationGracePeriodSeconds: 2 } } } });
  const second = await trial.eventually("the second revision", async () =>
    (await revisions()).find(({ metadata }) => metadata?.name !== name),
  );
  await trial.patch(`${controllerRevisions}/${second.metadata?.name}`, { metadata: { labels: { last: "yes" } } });
  await trial.remove(`${controllerRevisions}?labelSelector=${encodeURIComponent(`${name}=patched`)}`);
  await trial.eventually("the first revision to be gone", () => isGone(trial, `${controllerRevisions}/${name}`));
  assert.equal((await revisions("last%3Dyes")).length, 1);
};

export const tests: Tests = {
  "ControllerRevision [Serial] should manage the lifecycle of a ControllerRevision": managesRevisions,

  "Daemon set [Serial] should run and stop simple daemon": async (trial) => {
    await start(trial);
    const [first] = await runsOn(trial, everyNode(trial));
    const name = first?.metadata?.name as string;
    await trial.remove(`pods/${name}`);
    await trial.eventually("the pod to be gone", () => isGone(trial, `pods/${name}`));
    await runsOn(trial, everyNode(trial));
  },

  "Daemon set [Serial] should run and stop complex daemon": async (trial) => {
    const node = trial.nodes[0]?.metadata?.name as string;
    await start(trial, {}, { nodeSelector: { [color]: "blue" } });
    await trial.eventually("the controller to have looked", async () => {
      const { status } = await trial.read<V1DaemonSet>(path);
      return status?.observedGeneration === 1 && status.desiredNumberScheduled === 0;
    });
    await runsOn(trial, []);
    trial.atEnd(() => paint(trial, node, null));
    await paint(trial, node, "blue");
    await runsOn(trial, [node]);
    await paint(trial, node, "green");
    await runsOn(trial, []);
    await trial.patch(path, {
      spec: { updateStrategy: { type: "RollingUpdate" }, template: { spec: { nodeSelector: { [color]: "green" } } } },
    });
    await runsOn(trial, [node]);
  },

  "Daemon set [Serial] should retry creating failed daemon pods": async (trial) => {
    await start(trial);
    const [first] = await runsOn(trial, everyNode(trial));
    const name = first?.metadata?.name as string;
    await trial.patch(`pods/${name}/status`, { status: { phase: "Failed" } });
    await trial.eventually("the failed pod to be gone", () => isGone(trial, `pods/${name}`));
    await runsOn(trial, everyNode(trial));
  },

  "Daemon set [Serial] should update pod when spec was updated and update strategy is RollingUpdate": async (trial) => {
    await start(trial, { updateStrategy: { type: "RollingUpdate" } });
    const before = namesOf(await runsOn(trial, everyNode(trial)));
    assert.ok((await hashOf(trial, 1)) !== undefined);
    const env = [{ name: "VERSION", value: "2" }];
    await trial.patch(path, { spec: { template: { spec: { containers: [{ name: "agnhost", env }] } } } });
    const hash = await trial.eventually("the second revision", () => hashOf(trial, 2));
    await trial.eventually("every pod to be new", async () => {
      const now = await podsWith(trial, `app=web,controller-revision-hash=${hash}`);
      return now.length === before.length;
    });
    for (const pod of await runsOn(trial, everyNode(trial))) {
      assert.ok(!before.includes(pod.metadata?.name as string));
      assert.deepEqual(pod.spec?.containers[0]?.env, env);
    }
  },

  "Daemon set [Serial] should rollback without unnecessary restarts": async (trial) => {
    await start(trial, { updateStrategy: { type: "RollingUpdate" } });
    const before = namesOf(await runsOn(trial, everyNode(trial)));
    await setImage(trial, missingImage);
    const isNew = ({ spec }: V1Pod): boolean => spec?.containers[0]?.image === missingImage;
    await trial.eventually("the first pod of the bad image", async () =>
      (await podsWith(trial, "app=web")).some(isNew),
    );
    const untouched = namesOf((await podsWith(trial, "app=web")).filter((pod) => !isNew(pod)));
    assert.ok(untouched.length > 0);
    await setImage(trial, trial.image);
    const after = await trial.eventually("the set to be back", async () => {
      const found = await runsOn(trial, everyNode(trial));
      return !found.some(isNew) && namesOf(found);
    });
    for (const name of untouched) assert.ok(before.includes(name) && after.includes(name), `${name} was restarted`);
  },

  "Daemon set [Serial] should list and delete a collection of DaemonSets": (trial) =>
    isListedAndDeleted(daemonSets, specFor, trial.nodes.length)(trial),
  "Daemon set [Serial] should verify changes to a daemon set status": (trial) =>
    hasStatus(daemonSets, specFor, trial.nodes.length)(trial),
};
