// Mutating admission webhooks, for ConfigMaps, pods and custom resources.
import assert from "node:assert/strict";
import type { V1ConfigMap, V1Pod } from "@kubernetes/client-node";
import { createObject, defineKind, type CustomKind, version } from "../framework/custom-kinds.ts";
import type { TestBody, Tests } from "../framework/suite.ts";
import type { TestContext } from "../framework/test-context.ts";
import { addStage, coreRule, patched, startWebhooks, type Webhook } from "../framework/webhooks.ts";

const start = { "mutation-start": "yes" };
const first = { ...start, "mutation-stage-1": "yes" };
const both = { ...first, "mutation-stage-2": "yes" };
const maps = coreRule("configmaps", "CREATE");

/** The second stage sees what the first one did; only the first also sees updates. */
async function changeObjects(context: TestContext, { group, plural }: CustomKind): Promise<void> {
  const { register } = await startWebhooks(context);
  const rule = { apiGroups: [group], apiVersions: ["v1", "v2"], resources: [plural] };
  await register("mutating", [
    addStage(1, { ...rule, operations: ["CREATE", "UPDATE"] }),
    addStage(2, { ...rule, operations: ["CREATE"] }),
  ]);
}

function changesObjects(properties: object | undefined, expected: object): TestBody {
  return async (context) => {
    const kind = await defineKind(context, [version("v1", true, properties), version("v2", false, properties)]);
    await changeObjects(context, kind);
    assert.deepEqual((await createObject(context, kind, "v1", "changed", { data: start }))["data"], expected);
  };
}

export const tests: Tests = {
  "AdmissionWebhook should mutate configmap": async (context) => {
    const { register } = await startWebhooks(context);
    await register("mutating", [addStage(1, maps), addStage(2, maps)]);
    const { data } = await context.create<V1ConfigMap>("configmaps", { metadata: { name: "changed" }, data: start });
    assert.deepEqual(data, both);
  },

  "AdmissionWebhook should mutate everything except 'skip-me' configmaps": async (context) => {
    const { register } = await startWebhooks(context);
    const matchConditions = [{ name: "skip-me", expression: "object.metadata.name != 'skip-me'" }];
    await register("mutating", [{ ...addStage(1, maps), more: { matchConditions } }]);
    const create = async (name: string) =>
      (await context.create<V1ConfigMap>("configmaps", { metadata: { name }, data: start })).data;
    assert.deepEqual(await create("changed"), first);
    assert.deepEqual(await create("skip-me"), start);
  },

  "AdmissionWebhook should mutate pod and apply defaults after mutation": async (context) => {
    const { register } = await startWebhooks(context);
    const added = { name: "added", image: context.image };
    const addContainer: Webhook = {
      name: "add-init-container",
      rule: coreRule("pods", "CREATE"),
      answer: () => patched({ op: "add", path: "/spec/initContainers", value: [added] }),
    };
    await register("mutating", [addContainer]);
    const { spec }: V1Pod = await context.pod({ containers: [{ name: "example", image: context.image }] });
    assert.partialDeepStrictEqual(spec?.initContainers, [{ name: "added", terminationMessagePolicy: "File" }]);
    assert.equal(spec?.initContainers?.length, 1);
  },

  "AdmissionWebhook should mutate custom resource": changesObjects(undefined, both),

  "AdmissionWebhook should mutate custom resource with pruning": changesObjects(
    {
      data: {
        type: "object",
        properties: Object.fromEntries(Object.keys(first).map((key) => [key, { type: "string" }])),
      },
    },
    first,
  ),

  "AdmissionWebhook should mutate custom resource with different stored version": async (context) => {
    const kind = await defineKind(context, [version("v1", true), version("v2", false)]);
    await changeObjects(context, kind);
    await createObject(context, kind, "v1", "changed", { data: start });
    await context.patch(kind.path, { spec: { versions: [version("v1", false), version("v2", true)] } });
    const patch = [{ op: "add", path: "/dummy", value: "test" }];
    const changed = await context.patch<object>(`${kind.objects("v2")}/changed`, patch);
    assert.partialDeepStrictEqual(changed, { apiVersion: `${kind.group}/v2`, dummy: "test", data: both });
  },
};
