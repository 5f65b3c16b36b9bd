// Webhooks and policies from files: they apply from the start, guard the API's own, and are reloaded whole or not at all.
import { createNodeHttpClient } from "@keelson/adapters";
import { expect, it, onTestFinished } from "vitest";
import { patchOf, startWebhookServer } from "../webhooks/webhook-server.ts";
import { admissionApi, configMaps, ruleFor, startWith, webhookFor } from "./api-fixtures.ts";

const apiVersion = "admissionregistration.k8s.io/v1";
const metadata = { name: "guard.static.k8s.io" };
const yaml = (...documents: object[]): string => documents.map((one) => `---\n${JSON.stringify(one)}\n`).join("");

function policyOf(expression: string, rule = ruleFor("", "configmaps"), more = {}): object {
  const spec = { matchConstraints: { resourceRules: [rule] }, validations: [{ expression }], ...more };
  return { apiVersion, kind: "ValidatingAdmissionPolicy", metadata, spec };
}

const binding = {
  apiVersion,
  kind: "ValidatingAdmissionPolicyBinding",
  metadata,
  spec: { policyName: metadata.name, validationActions: ["Deny"] },
};

async function start(plugin: string, manifest: string) {
  const kind = plugin.endsWith("Webhook") ? "WebhookAdmissionConfiguration" : `${plugin}Configuration`;
  const configuration = { apiVersion: "apiserver.config.k8s.io/v1", kind, staticManifestsDir: "/manifests" };
  const plugins = [{ name: plugin, configuration }];
  const files: Record<string, string> = {
    "/admission.yaml": yaml({ apiVersion: "apiserver.config.k8s.io/v1", kind: "AdmissionConfiguration", plugins }),
    "/manifests/a.yaml": manifest,
    "/manifests/README": "not a manifest",
  };
  const flags = ["--admission-control-config-file=/admission.yaml"];
  return { files, ...(await startWith({ flags, files, http: createNodeHttpClient() })) };
}

it("a policy from a file denies requests, and a broken change leaves it in force", async () => {
  const forbid = (name: string): string => yaml(policyOf(`object.metadata.name != '${name}'`), binding);
  const test = await start("ValidatingAdmissionPolicy", `\uFEFF# Rules\n${forbid("a")}`.replaceAll("\n", "\r\n"));
  const codeOf = async (name: string) => (await test.post(`${configMaps}?dryRun=All`, { metadata: { name } })).code;
  test.server.world.scope.run("manifests", (scope) => test.server.admissionManifests.follow(scope));
  expect([await codeOf("a"), await codeOf("b")]).toEqual([422, 201]);
  expect((await test.send({ path: `${admissionApi}/validatingadmissionpolicies` })).json()["items"]).toEqual([]);
  test.files["/manifests/a.yaml"] = yaml(policyOf("object."), binding);
  await test.clock.advance(10_000);
  expect([await codeOf("a"), await codeOf("b")]).toEqual([422, 201]);
  test.files["/manifests/a.yaml"] = forbid("b");
  await test.clock.advance(10_000);
  expect([await codeOf("a"), await codeOf("b")]).toEqual([201, 422]);
  expect(test.metrics().match(/automatic_reloads_total\{.*\} 1$/gm)).toHaveLength(2);
});

it("a policy from a file guards the policies of the API, which cannot take its name or bind it", async () => {
  const rule = ruleFor("admissionregistration.k8s.io", "validatingadmissionpolicies", "DELETE");
  const test = await start(
    "ValidatingAdmissionPolicy",
    yaml({ apiVersion: "v1", kind: "List", items: [policyOf("false", rule), binding] }),
  );
  const policies = `${admissionApi}/validatingadmissionpolicies`;
  await test.create(policies, { ...policyOf("true"), metadata: { name: "own" } });
  expect((await test.send({ method: "DELETE", path: `${policies}/own` })).text()).toContain("'guard.static.k8s.io'");
  expect((await test.post(policies, policyOf("true"))).text()).toContain("reserved for static");

  const unbound = await start("ValidatingAdmissionPolicy", yaml(policyOf("false")));
  await unbound.create(`${admissionApi}/validatingadmissionpolicybindings`, { ...binding, metadata: { name: "own" } });
  await unbound.create(configMaps, { metadata: { name: "a" } });
});

it("a mutating policy from a file changes objects", async () => {
  const mutations = [
    { patchType: "JSONPatch", jsonPatch: { expression: "[JSONPatch{op: 'add', path: '/immutable', value: true}]" } },
  ];
  const spec = {
    matchConstraints: { resourceRules: [ruleFor("", "configmaps")] },
    reinvocationPolicy: "Never",
    mutations,
  };
  const test = await start(
    "MutatingAdmissionPolicy",
    yaml(
      { apiVersion, kind: "MutatingAdmissionPolicy", metadata, spec },
      { apiVersion, kind: "MutatingAdmissionPolicyBinding", metadata, spec: { policyName: metadata.name } },
    ),
  );
  expect(await test.create(configMaps, { metadata: { name: "a" } })).toMatchObject({ immutable: true });
});

it("a webhook from a file is called for the webhook configurations of the API", async () => {
  const hook = await startWebhookServer();
  onTestFinished(() => hook.close());
  hook.answer = () => patchOf([{ op: "add", path: "/metadata/labels", value: { seen: "yes" } }]);
  const webhooks = [webhookFor({ url: hook.url, caBundle: hook.caBundle }, ruleFor("*", "*"))];
  const test = await start(
    "MutatingAdmissionWebhook",
    yaml({ apiVersion, kind: "MutatingWebhookConfiguration", metadata, webhooks }),
  );
  const created = await test.create(`${admissionApi}/mutatingwebhookconfigurations`, { metadata: { name: "own" } });
  expect(created).toMatchObject({ metadata: { labels: { seen: "yes" } } });
});

const service = {
  apiVersion,
  kind: "ValidatingWebhookConfiguration",
  metadata,
  webhooks: [webhookFor({ service: { namespace: "a", name: "b" } })],
};

it.each([
  ["must have a name ending", yaml({ ...policyOf("true"), metadata: { name: "a" } })],
  ["duplicate name", yaml(policyOf("true"), policyOf("true"))],
  ["does not exist", yaml(binding)],
  ["unknown field", yaml(policyOf("true", undefined, { failurPolicy: "Ignore" }))],
  [
    "paramKind is not supported",
    yaml(policyOf("true", undefined, { paramKind: { apiVersion: "v1", kind: "ConfigMap" } })),
  ],
  ["takes only", yaml(service)],
  ["spec.validations[0].expression", yaml(policyOf("object."))],
])("a manifest stops the server: %s", async (problem, manifest) => {
  await expect(start("ValidatingAdmissionPolicy", manifest)).rejects.toThrow(problem);
});

it("a webhook from a file cannot be behind a Service", async () => {
  await expect(start("ValidatingAdmissionWebhook", yaml(service))).rejects.toThrow("clientConfig.service");
});
