// Init containers.
import assert from "node:assert/strict";
import type { V1Pod } from "@kubernetes/client-node";
import type { Tests } from "../framework/suite.ts";
import { shell, type TestContext, waits } from "../framework/test-context.ts";

function initialised({ status }: V1Pod): string | undefined {
  return status?.conditions?.find(({ type }) => type === "Initialized")?.status;
}

async function start(
  context: TestContext,
  restartPolicy: string,
  scripts: readonly [first: string, second: string, app: string],
) {
  const [first, second, app] = scripts;
  await context.pod(
    {
      restartPolicy,
      initContainers: [shell(context, first, { name: "init1" }), shell(context, second, { name: "init2" })],
      containers: [shell(context, app, { name: "run1" })],
    },
    { name: "initialising" },
  );
}

function checkBothDone({ status }: V1Pod): void {
  const ended = status?.initContainerStatuses?.map(({ state, ready }) => [state?.terminated?.exitCode, ready]);
  assert.deepEqual(ended, [
    [0, true],
    [0, true],
  ]);
}

export const tests: Tests = {
  "InitContainer should invoke init containers on a RestartNever pod": async (context) => {
    await start(context, "Never", ["true", "true", "true"]);
    const pod = await context.podUntil(
      "initialising",
      "the pod to end",
      (seen) => seen.status?.phase === "Succeeded" && seen,
    );
    assert.equal(initialised(pod), "True");
    checkBothDone(pod);
  },

  "InitContainer should invoke init containers on a RestartAlways pod": async (context) => {
    await start(context, "Always", ["true", "true", waits]);
    const pod = await context.podUntil(
      "initialising",
      "the pod to run",
      (seen) => seen.status?.phase === "Running" && seen,
    );
    assert.equal(initialised(pod), "True");
    checkBothDone(pod);
  },

  "InitContainer should not start app containers if init containers fail on a RestartAlways pod": async (context) => {
    await start(context, "Always", ["false", "true", waits]);
    const pod = await context.podUntil("initialising", "the third try of the first", (seen) => {
      const [first] = seen.status?.initContainerStatuses ?? [];
      return (first?.restartCount ?? 0) >= 3 && seen;
    });
    assert.equal(pod.status?.phase, "Pending");
    assert.equal(initialised(pod), "False");
    assert.equal(pod.status?.initContainerStatuses?.[1]?.state?.waiting?.reason, "PodInitializing");
    assert.equal(pod.status?.containerStatuses?.[0]?.state?.waiting?.reason, "PodInitializing");
  },

  "InitContainer should not start app containers and fail the pod if init containers fail on a RestartNever pod":
    async (context) => {
      await start(context, "Never", ["true", "false", "true"]);
      const pod = await context.podUntil(
        "initialising",
        "the pod to fail",
        (seen) => seen.status?.phase === "Failed" && seen,
      );
      assert.equal(initialised(pod), "False");
      const [first, second] = pod.status?.initContainerStatuses ?? [];
      assert.equal(first?.state?.terminated?.exitCode, 0);
      assert.equal(second?.state?.terminated?.exitCode, 1);
      assert.notEqual(pod.status?.containerStatuses?.[0]?.state?.waiting, undefined);
    },
};
