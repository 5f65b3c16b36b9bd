// RuntimeClasses: an existing one adds its overhead to a pod, and a missing one causes the pod to be rejected.
import assert from "node:assert/strict";
import type { V1Pod } from "@kubernetes/client-node";
import { isGone } from "../framework/api-operations.ts";
import { ApiError } from "../framework/api.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type Trial } from "../framework/trial.ts";

const classes = "/apis/node.k8s.io/v1/runtimeclasses";

/** The handler does not have to exist on the nodes until a container starts. */
async function createClass(trial: Trial, more: object = {}): Promise<string> {
  const name = `${trial.namespace}-class`;
  await trial.create(classes, { metadata: { name }, handler: "runc", ...more });
  trial.atEnd(() => trial.remove(`${classes}/${name}`));
  return name;
}

function start(trial: Trial, runtimeClassName: string): Promise<V1Pod> {
  return trial.pod({ runtimeClassName, containers: [agnhost(trial, ["pause"])] }, { name: "web" });
}

async function isScheduled(trial: Trial): Promise<void> {
  await trial.podUntil("web", "the pod to be scheduled", ({ spec }) => spec?.nodeName);
}

async function isForbidden(trial: Trial, className: string): Promise<void> {
  await assert.rejects(start(trial, className), (error) => error instanceof ApiError && error.status === 403);
}

export const tests: Tests = {
  "RuntimeClass should reject a Pod requesting a non-existent RuntimeClass": (trial) =>
    isForbidden(trial, `${trial.namespace}-nonexistent`),

  "RuntimeClass should reject a Pod requesting a deleted RuntimeClass": async (trial) => {
    const name = await createClass(trial);
    await trial.remove(`${classes}/${name}`);
    await trial.eventually("the class to be gone", () => isGone(trial, `${classes}/${name}`));
    await isForbidden(trial, name);
  },

  "RuntimeClass should schedule a Pod requesting a RuntimeClass without PodOverhead": async (trial) => {
    assert.equal((await start(trial, await createClass(trial))).spec?.overhead, undefined);
    await isScheduled(trial);
  },

  "RuntimeClass should schedule a Pod requesting a RuntimeClass and initialize its Overhead": async (trial) => {
    const podFixed = { cpu: "10m", memory: "1Mi" };
    const name = await createClass(trial, { overhead: { podFixed } });
    assert.deepEqual((await start(trial, name)).spec?.overhead, podFixed);
    await isScheduled(trial);
  },
};
