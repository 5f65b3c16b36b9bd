// Deleting a namespace deletes its pods.
import assert from "node:assert/strict";
import { isGone } from "../framework/api-operations.ts";
import { isReady } from "../framework/serving.ts";
import type { Tests } from "../framework/suite.ts";
import { agnhost, createTestContext } from "../framework/test-context.ts";

export const tests: Tests = {
  "Namespaces [Serial] should ensure that all pods are removed when a namespace is deleted": async (context) => {
    const name = `${context.namespace}-pods`;
    const path = `/api/v1/namespaces/${name}`;
    await context.create("/api/v1/namespaces", { metadata: { name } });
    const inside = createTestContext(context, name, context.atEnd);
    await inside.pod({ containers: [agnhost(context, ["pause"])] }, { name: "web" });
    await inside.podUntil("web", "the pod to run", isReady);
    await context.remove(path);
    await context.eventually("the namespace to be gone", () => isGone(context, path));

    await context.create("/api/v1/namespaces", { metadata: { name } });
    context.atEnd(() => context.remove(path));
    assert.deepEqual((await inside.read<{ items: unknown[] }>("pods")).items, []);
  },
};
