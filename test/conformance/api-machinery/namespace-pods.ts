// Deleting a namespace deletes its pods.
import assert from "node:assert/strict";
import { isGone } from "../framework/api-operations.ts";
import { isReady } from "../framework/serving.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, createTrial } from "../framework/trial.ts";

export const tests: Tests = {
  "Namespaces [Serial] should ensure that all pods are removed when a namespace is deleted": async (trial) => {
    const name = `${trial.namespace}-pods`;
    const path = `/api/v1/namespaces/${name}`;
    await trial.create("/api/v1/namespaces", { metadata: { name } });
    const inside = createTrial(trial, name, trial.atEnd);
    await inside.pod({ containers: [agnhost(trial, ["pause"])] }, { name: "web" });
    await inside.podUntil("web", "the pod to run", isReady);
    await trial.remove(path);
    await trial.eventually("the namespace to be gone", () => isGone(trial, path));

    await trial.create("/api/v1/namespaces", { metadata: { name } });
    trial.atEnd(() => trial.remove(path));
    assert.deepEqual((await inside.read<{ items: unknown[] }>("pods")).items, []);
  },
};
