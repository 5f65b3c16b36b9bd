// Webhook configurations as API objects: discovery, list, update, validation, and exemption from webhooks.
import assert from "node:assert/strict";
import type { V1ConfigMap } from "@kubernetes/client-node";
import { replace } from "../framework/api-operations.ts";
import type { TestBody, Tests } from "../framework/suite.ts";
import type { TestContext } from "../framework/test-context.ts";
import {
  addStage,
  allowed,
  type Configuration,
  coreRule,
  patched,
  pathOf,
  refused,
  startWebhooks,
  type Webhook,
  type WebhookKind,
} from "../framework/webhooks.ts";

const maps = coreRule("configmaps", "CREATE");
const kinds: readonly WebhookKind[] = ["validating", "mutating"];

/** One webhook of each kind whose work can be seen from outside. */
const visible: Readonly<Record<WebhookKind, Webhook>> = {
  validating: { name: "deny", rule: maps, answer: () => refused("not wanted") },
  mutating: addStage(1, maps),
};

/** Creates config maps until a webhook of `visible` acts, or no longer does. */
async function acts(context: TestContext, kind: WebhookKind, expected: boolean): Promise<void> {
  await context.eventually(`the webhook ${expected ? "to act" : "not to act"}`, async () => {
    const body = { metadata: { generateName: "map-" }, data: { "mutation-start": "yes" } };
    const created = context.create<V1ConfigMap>("configmaps", body);
    const isSeen =
      kind === "mutating"
        ? "mutation-stage-1" in ((await created).data ?? {})
        : await created.then(
            () => false,
            (error: Error) => error.message.includes("denied the request: not wanted"),
          );
    return isSeen === expected;
  });
}

function canBeListed(kind: WebhookKind): TestBody {
  return async (context) => {
    const { register } = await startWebhooks(context);
    const labels = { "listed-by": context.namespace };
    for (let i = 0; i < 10; i++) await register(kind, [visible[kind]], { labels });
    const path = `${pathOf(kind)}?labelSelector=listed-by%3D${context.namespace}`;
    const list = async () => (await context.read<{ readonly items: readonly Configuration[] }>(path)).items;
    assert.equal((await list()).length, 10);
    await acts(context, kind, true);
    await context.remove(path);
    assert.equal((await list()).length, 0);
    await acts(context, kind, false);
  };
}

function canBeChanged(kind: WebhookKind): TestBody {
  return async (context) => {
    const { register } = await startWebhooks(context);
    const { metadata } = await register(kind, [visible[kind]]);
    const path = `${pathOf(kind)}/${metadata.name}`;
    await acts(context, kind, true);
    await replace<Configuration>(context, path, ({ webhooks: [first, ...others], ...rest }) => ({
      ...rest,
      webhooks: [{ ...first, rules: [coreRule("configmaps", "UPDATE")] }, ...others],
    }));
    await acts(context, kind, false);
    await context.patch(path, [{ op: "replace", path: "/webhooks/0/rules/0/operations", value: ["CREATE"] }]);
    await acts(context, kind, true);
  };
}

function keepsMatchConditions(kind: WebhookKind): TestBody {
  return async (context) => {
    const { register } = await startWebhooks(context);
    const conditions = ["production", "staging"].map((name, i) => ({
      name: `expression-${i + 1}`,
      expression: `object.metadata.namespace == '${name}'`,
    }));
    const matchConditions = conditions.slice(0, 1);
    const { metadata } = await register(kind, [{ ...visible[kind], more: { matchConditions } }]);
    const path = `${pathOf(kind)}/${metadata.name}`;
    const read = async () => (await context.read<Configuration>(path)).webhooks[0]?.matchConditions;
    assert.deepEqual(await read(), matchConditions);
    await replace<Configuration>(context, path, ({ webhooks: [first, ...others], ...rest }) => ({
      ...rest,
      webhooks: [{ rules: [], ...first, matchConditions: conditions }, ...others],
    }));
    assert.deepEqual(await read(), conditions);
  };
}

function refusesBadConditions(kind: WebhookKind): TestBody {
  return async (context) => {
    const { register } = await startWebhooks(context);
    const matchConditions = [{ name: "invalid-expression", expression: "... [] bad expression" }];
    await assert.rejects(register(kind, [{ ...visible[kind], more: { matchConditions } }]), /compilation failed/);
  };
}

export const tests: Tests = {
  "AdmissionWebhook listing validating webhooks should work": canBeListed("validating"),
  "AdmissionWebhook listing mutating webhooks should work": canBeListed("mutating"),
  "AdmissionWebhook patching/updating a validating webhook should work": canBeChanged("validating"),
  "AdmissionWebhook patching/updating a mutating webhook should work": canBeChanged("mutating"),
  "AdmissionWebhook should be able to create and update validating webhook configurations with match conditions":
    keepsMatchConditions("validating"),
  "AdmissionWebhook should be able to create and update mutating webhook configurations with match conditions":
    keepsMatchConditions("mutating"),
  "AdmissionWebhook should reject validating webhook configurations with invalid match conditions":
    refusesBadConditions("validating"),
  "AdmissionWebhook should reject mutating webhook configurations with invalid match conditions":
    refusesBadConditions("mutating"),

  "AdmissionWebhook should include webhook resources in discovery documents": async (context) => {
    type Group = { readonly name: string; readonly versions: readonly { readonly version: string }[] };
    const name = "admissionregistration.k8s.io";
    const { groups } = await context.read<{ readonly groups: readonly Group[] }>("/apis");
    const own = await context.read<Group>(`/apis/${name}`);
    for (const group of [groups.find((each) => each.name === name), own]) {
      assert.equal(group?.name, name);
      assert.ok(group.versions.some(({ version }) => version === "v1"));
    }
    const list = await context.read<{ readonly groupVersion: string; readonly resources: readonly Group[] }>(
      `/apis/${name}/v1`,
    );
    assert.equal(list.groupVersion, `${name}/v1`);
    const resources = list.resources.map((resource) => resource.name);
    for (const kind of kinds) assert.ok(resources.includes(`${kind}webhookconfigurations`));
  },

  "AdmissionWebhook should honor timeout": async (context) => {
    const { register } = await startWebhooks(context);
    const create = (): Promise<object> => context.create("configmaps", { metadata: { name: "slow" } });
    const withWebhook = async (more: object, check: () => Promise<void>): Promise<void> => {
      const answer = async (): Promise<typeof allowed> => {
        await new Promise((resolve) => setTimeout(resolve, 5_000));
        return allowed;
      };
      const { metadata } = await register("validating", [{ name: "allow-in-5s", rule: maps, answer, more }]);
      await check();
      await context.remove(`${pathOf("validating")}/${metadata.name}`);
    };
    const succeeds = async (): Promise<void> => {
      await create();
      await context.remove("configmaps/slow");
    };
    await withWebhook({ failurePolicy: "Fail", timeoutSeconds: 1 }, () =>
      assert.rejects(create(), /allow-in-5s\?timeout=1s.*(context deadline exceeded|timeout)/),
    );
    await withWebhook({ failurePolicy: "Ignore", timeoutSeconds: 1 }, succeeds);
    await withWebhook({ failurePolicy: "Fail", timeoutSeconds: 10 }, succeeds);
    await withWebhook({ failurePolicy: "Fail" }, succeeds);
  },

  "AdmissionWebhook should not be able to mutate or prevent deletion of webhook configuration objects": async (
    context,
  ) => {
    const { register } = await startWebhooks(context);
    const rule = {
      apiGroups: ["admissionregistration.k8s.io"],
      apiVersions: ["*"],
      resources: kinds.map((kind) => `${kind}webhookconfigurations`),
    };
    // Restrict by label, so that a wrongly called webhook cannot break other tests' configurations.
    const more = { namespaceSelector: {}, objectSelector: { matchLabels: { [context.namespace]: "true" } } };
    const answer = () => refused("no configuration may go");
    const addLabel = () => patched({ op: "add", path: "/metadata/labels/added", value: "true" });
    await register("validating", [{ name: "keep", rule: { ...rule, operations: ["DELETE"] }, answer, more }]);
    await register("mutating", [{ name: "label", rule: { ...rule, operations: ["CREATE"] }, answer: addLabel, more }]);
    for (const kind of kinds) {
      const labels = { [context.namespace]: "true" };
      const idle = { ...visible[kind], rule: coreRule("nothing", "CREATE") };
      const { metadata } = await register(kind, [idle], { labels });
      assert.deepEqual(metadata.labels, labels);
      await context.remove(`${pathOf(kind)}/${metadata.name}`);
    }
  },
};
