// Validating admission webhooks that deny pods, ConfigMaps, attach requests, custom resources and CRDs.
import assert from "node:assert/strict";
import type { V1ConfigMap } from "@kubernetes/client-node";
import { replace, isGone } from "../framework/api-operations.ts";
import { ApiError } from "../framework/api.ts";
import { createObject, definitionOf, definitions, defineKind, version } from "../framework/custom-kinds.ts";
import type { Tests } from "../framework/suite.ts";
import { kubectl, type Plain, type TestContext } from "../framework/test-context.ts";
import {
  allowed,
  coreRule,
  refused,
  type Shown,
  startWebhooks,
  type Verdict,
  type Webhook,
} from "../framework/webhooks.ts";

const unwanted = { "webhook-test": "disallow" };
const maps = "configmaps";

const denyPods: Webhook = {
  name: "deny-pods",
  rule: coreRule("pods", "CREATE"),
  answer: ({ object: { metadata, spec } }) => {
    const { "webhook-test": label } = metadata.labels ?? {};
    if (label === "hang") return undefined;
    const faults = [
      ...(spec?.containers.some(({ name }) => name === "disallow") ? ["the pod contains unwanted container name"] : []),
      ...(label === "disallow" ? ["the pod contains unwanted label"] : []),
    ];
    return faults.length === 0 ? allowed : refused(faults.join("; "));
  },
};

const denyMaps: Webhook = {
  name: "deny-configmaps",
  rule: coreRule(maps, "CREATE", "UPDATE", "DELETE"),
  answer: ({ object }) => judge(object, "the configmap contains unwanted key and value"),
};

function judge(object: Shown | null, message: string): Verdict {
  return object?.data?.["webhook-test"] === "disallow" ? refused(message) : allowed;
}

/** A webhook that cannot be called, because its CA is not trusted. */
function unreachable(url: string, failurePolicy: string, more: object = {}): Webhook {
  const clientConfig = { url };
  const answer = () => allowed;
  return {
    name: "unreachable",
    rule: coreRule(maps, "CREATE"),
    answer,
    more: { clientConfig, failurePolicy, ...more },
  };
}

/** Another namespace whose config maps the test's webhooks see. */
async function createNamespace(context: TestContext, word: string, labels: object): Promise<string> {
  const name = `${context.namespace}-${word}`;
  await context.create("/api/v1/namespaces", {
    metadata: { name, labels: { [context.namespace]: "true", ...labels } },
  });
  context.atEnd(() => context.remove(`/api/v1/namespaces/${name}`));
  return `/api/v1/namespaces/${name}/${maps}`;
}

/** Waits for the default service account, which a controller creates and pods require. */
async function waitForServiceAccount(context: TestContext): Promise<void> {
  await context.eventually("the default service account", () => context.read("serviceaccounts/default"));
}

export const tests: Tests = {
  "AdmissionWebhook should be able to deny pod and configmap creation": async (context) => {
    const { register, url } = await startWebhooks(context);
    const notSkipped = { key: "skip-webhooks", operator: "NotIn", values: ["yes"] };
    const namespaceSelector = { matchLabels: { [context.namespace]: "true" }, matchExpressions: [notSkipped] };
    await register("validating", [denyPods, { ...denyMaps, more: { namespaceSelector } }, unreachable(url, "Ignore")]);

    await waitForServiceAccount(context);
    const create = (name: string, word: string): Promise<object> => {
      const spec = { containers: [{ name: word, image: context.image }] };
      return context.create("pods", { metadata: { name, labels: { "webhook-test": word } }, spec });
    };
    await assert.rejects(create("disallowed", "disallow"), /unwanted container name.*unwanted label/);
    await assert.rejects(create("hanging", "hang"), /webhook.*deadline/);
    assert.ok(await isGone(context, "pods/hanging"));

    const why = /the configmap contains unwanted key and value/;
    await assert.rejects(context.create(maps, { metadata: { name: "refused" }, data: unwanted }), why);
    await context.create(maps, { metadata: { name: "allowed" }, data: { admit: "this" } });
    await assert.rejects(
      replace<Plain<V1ConfigMap>>(context, `/api/v1/namespaces/{namespace}/${maps}/allowed`, (old) => ({
        ...old,
        data: { ...old.data, ...unwanted },
      })),
      why,
    );
    await assert.rejects(context.patch(`${maps}/allowed`, { data: unwanted }), why);

    const skipped = await createNamespace(context, "skipped", { "skip-webhooks": "yes" });
    await context.create(skipped, { metadata: { name: "unseen" }, data: unwanted });
  },

  "AdmissionWebhook should be able to deny attaching pod": async (context) => {
    const { register } = await startWebhooks(context);
    const answer = () => refused("attaching to pod 'attached' is not allowed");
    await register("validating", [{ name: "deny-attaching", rule: coreRule("pods/attach", "CONNECT"), answer }]);
    await context.pod({ containers: [{ name: "container", image: context.image }] }, { name: "attached" });
    await context.podUntil("attached", "the pod to run", ({ status }) => status?.phase === "Running");
    const attach = ["attach", "-n", context.namespace, "attached", "-i", "-c=container"];
    await assert.rejects(kubectl(context.kubeconfig, attach), /attaching to pod 'attached' is not allowed/);
  },

  "AdmissionWebhook should be able to deny custom resource creation, update and deletion": async (context) => {
    const { register } = await startWebhooks(context);
    const kind = await defineKind(context, [version("v1", true)]);
    const operations = ["CREATE", "UPDATE", "DELETE"];
    const rule = { apiGroups: [kind.group], apiVersions: ["v1"], resources: [kind.plural], operations };
    const answer: Webhook["answer"] = ({ operation, object, oldObject }) =>
      operation === "DELETE" && oldObject.data?.["webhook-test"] === "keep"
        ? refused("the custom resource cannot be deleted")
        : judge(object, "the custom resource contains unwanted data");
    await register("validating", [{ name: "deny-custom-resources", rule, answer }]);

    const why = /the custom resource contains unwanted data/;
    await assert.rejects(createObject(context, kind, "v1", "refused", { data: unwanted }), why);
    await createObject(context, kind, "v1", "kept", { data: { "webhook-test": "keep" } });
    const path = `${kind.objects("v1")}/kept`;
    const write = (data: object): Promise<object> => replace(context, path, (old) => ({ ...old, data }));
    await assert.rejects(write(unwanted), why);
    await assert.rejects(context.remove(path), /the custom resource cannot be deleted/);
    await write({ "webhook-test": "allow" });
    await context.remove(path);
  },

  "AdmissionWebhook should unconditionally reject operations on fail closed webhook": async (context) => {
    const { register, url } = await startWebhooks(context);
    const matchLabels = { [context.namespace]: "true", "fail-closed": "yes" };
    await register("validating", [unreachable(url, "Fail", { namespaceSelector: { matchLabels } })]);
    const path = await createNamespace(context, "closed", { "fail-closed": "yes" });
    await assert.rejects(
      context.create(path, { metadata: { name: "refused" } }),
      (error) => error instanceof ApiError && error.status === 500 && error.message.includes("Internal error occurred"),
    );
  },

  "AdmissionWebhook should deny crd creation": async (context) => {
    const { register } = await startWebhooks(context);
    const labels = { [context.namespace]: "true", ...unwanted };
    const rule = {
      apiGroups: ["apiextensions.k8s.io"],
      apiVersions: ["*"],
      resources: ["customresourcedefinitions"],
      operations: ["CREATE"],
    };
    const answer: Webhook["answer"] = ({ object }) =>
      object.metadata.labels?.["webhook-test"] === "disallow" ? refused("the crd contains unwanted label") : allowed;
    // A CRD is cluster-scoped, so select it by label instead of by namespace.
    const more = { namespaceSelector: {}, objectSelector: { matchLabels: { [context.namespace]: "true" } } };
    await register("validating", [{ name: "deny-definitions", rule, answer, more }]);
    const { metadata, spec } = definitionOf(context, [version("v1", true)]);
    const created = context.create(definitions, { metadata: { ...metadata, labels }, spec });
    await assert.rejects(created, /the crd contains unwanted label/);
  },
};
