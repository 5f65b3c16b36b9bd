// RuntimeClasses: an existing one adds its overhead to a pod, and a missing one causes the pod to be rejected.
import assert from "node:assert/strict";
import type { V1Pod } from "@kubernetes/client-node";
import { isGone } from "../framework/api-operations.ts";
import { ApiError } from "../framework/api.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, type TestContext } from "../framework/test-context.ts";

const classes = "/apis/node.k8s.io/v1/runtimeclasses";

/** The handler does not have to exist on the nodes until a container starts. */
async function createClass(context: TestContext, more: object = {}): Promise<string> {
  const name = `${context.namespace}-class`;
  await context.create(classes, { metadata: { name }, handler: "runc", ...more });
  context.atEnd(() => context.remove(`${classes}/${name}`));
  return name;
}

function start(context: TestContext, runtimeClassName: string): Promise<V1Pod> {
  return context.pod({ runtimeClassName, containers: [agnhost(context, ["pause"])] }, { name: "web" });
}

async function isScheduled(context: TestContext): Promise<void> {
  await context.podUntil("web", "the pod to be scheduled", ({ spec }) => spec?.nodeName);
}

async function isForbidden(context: TestContext, className: string): Promise<void> {
  await assert.rejects(start(context, className), (error) => error instanceof ApiError && error.status === 403);
}

export const tests: Tests = {
  "RuntimeClass should reject a Pod requesting a non-existent RuntimeClass": (context) =>
    isForbidden(context, `${context.namespace}-nonexistent`),

  "RuntimeClass should reject a Pod requesting a deleted RuntimeClass": async (context) => {
    const name = await createClass(context);
    await context.remove(`${classes}/${name}`);
    await context.eventually("the class to be gone", () => isGone(context, `${classes}/${name}`));
    await isForbidden(context, name);
  },

  "RuntimeClass should schedule a Pod requesting a RuntimeClass without PodOverhead": async (context) => {
    assert.equal((await start(context, await createClass(context))).spec?.overhead, undefined);
    await isScheduled(context);
  },

  "RuntimeClass should schedule a Pod requesting a RuntimeClass and initialize its Overhead": async (context) => {
    const podFixed = { cpu: "10m", memory: "1Mi" };
    const name = await createClass(context, { overhead: { podFixed } });
    assert.deepEqual((await start(context, name)).spec?.overhead, podFixed);
    await isScheduled(context);
  },
};
