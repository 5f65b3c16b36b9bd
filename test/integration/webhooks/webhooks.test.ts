// Tests admission webhooks against a running API server: call order, the effect of responses, and that a dead, slow or
// invalid webhook does not affect other requests.
import { createNodeHttpClient } from "@keelson/adapters";
import { utf8 } from "@keelson/base";
import { createVirtualClock } from "@keelson/sim";
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import { define, definitionOf } from "../../../services/apiserver/src/testing/definitions.ts";
import {
  createTestServer,
  type TestAnswer,
  type TestServer,
} from "../../../services/apiserver/src/testing/test-server.ts";
import { patchOf, startWebhookServer, type WebhookServer } from "./webhook-server.ts";

const maps = "/api/v1/namespaces/default/configmaps";
const registration = "/apis/admissionregistration.k8s.io/v1";
const rules = [{ operations: ["*"], apiGroups: [""], apiVersions: ["v1"], resources: ["configmaps"] }];

let webhooks: WebhookServer;
let test: TestServer;

beforeAll(async () => {
  webhooks = await startWebhookServer(["hook.default.svc"]);
});
afterAll(() => webhooks.close());
beforeEach(async () => {
  webhooks.reviews.length = 0;
  webhooks.answer = () => ({ allowed: true });
  const clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  test = await createTestServer(clock, [], createNodeHttpClient());
});

const post = (path: string, body: object): Promise<TestAnswer> => test.send({ method: "POST", path, body });
const messageOf = (answer: TestAnswer): unknown => answer.json()["message"];

function webhook(name: string, more: object = {}): object {
  const clientConfig = { url: `${webhooks.url}/${name}`, caBundle: webhooks.caBundle };
  return {
    name: `${name}.example.com`,
    clientConfig,
    rules,
    sideEffects: "None",
    admissionReviewVersions: ["v1"],
    ...more,
  };
}

async function register(kind: "Mutating" | "Validating", name: string, ...hooks: object[]): Promise<void> {
  const path = `${registration}/${kind.toLowerCase()}webhookconfigurations`;
  const made = await post(path, { metadata: { name }, webhooks: hooks });
  expect(made.code, made.text()).toBe(201);
}

it("mutating webhooks change an object one after the other, in the order of their configurations", async () => {
  await register("Mutating", "b", webhook("second"));
  await register("Mutating", "a", webhook("first"));
  const seen: unknown[] = [];
  webhooks.answer = ({ request }, path) => {
    seen.push((request["object"] as { data: unknown }).data);
    return { ...patchOf([{ op: "add", path: `/data${path}`, value: "1" }]), warnings: [`from ${path}`] };
  };
  const made = await post(maps, { metadata: { name: "m" }, data: { x: "0" } });
  expect(made.json()["data"]).toEqual({ x: "0", first: "1", second: "1" });
  expect(seen).toEqual([{ x: "0" }, { x: "0", first: "1" }]);
  expect(made.headers["warning"]).toBe('299 - "from /first", 299 - "from /second"');
  expect(webhooks.reviews[0]).toMatchObject({
    kind: "AdmissionReview",
    apiVersion: "admission.k8s.io/v1",
    request: {
      kind: { group: "", version: "v1", kind: "ConfigMap" },
      resource: { group: "", version: "v1", resource: "configmaps" },
      requestKind: { group: "", version: "v1", kind: "ConfigMap" },
      name: "m",
      namespace: "default",
      operation: "CREATE",
      userInfo: { username: "admin", groups: ["system:masters", "system:authenticated"] },
      object: { kind: "ConfigMap", apiVersion: "v1", metadata: { name: "m", namespace: "default" } },
      oldObject: null,
      dryRun: false,
      options: { kind: "CreateOptions", apiVersion: "meta.k8s.io/v1" },
    },
  });
});

it("a validating webhook refuses with its own words and code, also a delete", async () => {
  await post(maps, { metadata: { name: "m" } });
  await register("Validating", "v", webhook("guard"));
  webhooks.answer = () => ({ allowed: false, status: { message: "not today", code: 403, reason: "Forbidden" } });
  const refused = await post(maps, { metadata: { name: "n" } });
  expect(refused.json()).toMatchObject({
    message: 'admission webhook "guard.example.com" denied the request: not today',
    reason: "Forbidden",
    code: 403,
  });
  webhooks.answer = () => ({ allowed: false });
  const kept = await test.send({ method: "DELETE", path: `${maps}/m` });
  expect([kept.code, messageOf(kept)]).toEqual([
    400,
    'admission webhook "guard.example.com" denied the request without explanation',
  ]);
  expect(webhooks.reviews.at(-1)?.request).toMatchObject({
    operation: "DELETE",
    object: null,
    oldObject: { metadata: { name: "m" } },
  });
  expect((await test.send({ path: `${maps}/m` })).code).toBe(200);
});

it("a configuration that says too little is refused", async () => {
  const made = await post(`${registration}/validatingwebhookconfigurations`, {
    metadata: { name: "x" },
    webhooks: [{}],
  });
  expect(made.json()).toMatchObject({ code: 422, reason: "Invalid" });
  expect(messageOf(made)).toContain(
    "webhooks[0].admissionReviewVersions: Required value: must specify one of v1, v1beta1",
  );
});

it("only requests that rules and selectors name are sent, in the version that the rule names", async () => {
  await post("/api/v1/namespaces", { metadata: { name: "marked", labels: { hook: "yes" } } });
  const labels = { matchLabels: { hook: "yes" } };
  await register(
    "Validating",
    "v",
    webhook("by-namespace", { namespaceSelector: labels }),
    webhook("by-object", { objectSelector: labels }),
    webhook("cluster", { rules: [{ ...rules[0], scope: "Cluster", resources: ["*"] }] }),
    webhook("older", {
      rules: [{ operations: ["CREATE"], apiGroups: ["autoscaling"], apiVersions: ["v1"], resources: ["*"] }],
    }),
    webhook("exact", {
      matchPolicy: "Exact",
      rules: [{ operations: ["CREATE"], apiGroups: ["autoscaling"], apiVersions: ["v1"], resources: ["*"] }],
    }),
  );
  let paths: string[] = [];
  webhooks.answer = (_review, path) => {
    paths.push(path);
    return { allowed: true };
  };
  const asked = async (path: string, body: object): Promise<readonly string[]> => {
    paths = [];
    const made = await post(path, body);
    expect(made.code, made.text()).toBe(201);
    return paths.sort();
  };
  expect(await asked(maps, { metadata: { name: "plain" } })).toEqual([]);
  expect(await asked("/api/v1/namespaces/marked/configmaps", { metadata: { name: "plain" } })).toEqual([
    "/by-namespace",
  ]);
  expect(await asked(maps, { metadata: { name: "labelled", labels: { hook: "yes" } } })).toEqual(["/by-object"]);
  expect(await asked("/api/v1/namespaces", { metadata: { name: "other" } })).toEqual(["/cluster"]);
  const spec = {
    minReplicas: 1,
    maxReplicas: 2,
    scaleTargetRef: { kind: "Deployment", name: "d", apiVersion: "apps/v1" },
  };
  const scalers = "/apis/autoscaling/v2/namespaces/default/horizontalpodautoscalers";
  expect(await asked(scalers, { metadata: { name: "h" }, spec })).toEqual(["/older"]);
  expect(webhooks.reviews.at(-1)?.request).toMatchObject({
    kind: { version: "v1" },
    requestKind: { version: "v2" },
    object: { apiVersion: "autoscaling/v1" },
  });
  // A webhook that matches everything can still be deleted.
  const everything = [{ operations: ["*"], apiGroups: ["*"], apiVersions: ["*"], resources: ["*/*"] }];
  await register("Validating", "all", webhook("all", { rules: everything }));
  webhooks.answer = () => ({ allowed: false });
  expect((await post(maps, { metadata: { name: "late" } })).code).toBe(400);
  for (const name of ["all", "v"])
    expect(
      (await test.send({ method: "DELETE", path: `${registration}/validatingwebhookconfigurations/${name}` })).code,
    ).toBe(200);
});

it("match conditions keep requests away from a webhook", async () => {
  const condition = (expression: string): object => ({ matchConditions: [{ name: "c", expression }] });
  await register(
    "Validating",
    "v",
    webhook("some", condition("object.metadata.name.startsWith('x') && !request.dryRun")),
  );
  expect((await post(maps, { metadata: { name: "a" } })).code).toBe(201);
  expect(webhooks.reviews).toEqual([]);
  expect((await post(maps, { metadata: { name: "xa" } })).code).toBe(201);
  expect(webhooks.reviews).toHaveLength(1);
  await register("Validating", "w", webhook("broken", condition("object.data.none == ''")));
  expect(messageOf(await post(maps, { metadata: { name: "b" }, data: { x: "1" } }))).toBe(
    `configmaps "b" is forbidden: expression 'object.data.none == ''' resulted in error: no such key: none`,
  );
});

it("a failing webhook refuses the request or is passed over, as its failurePolicy says", async () => {
  const dead = { clientConfig: { url: "https://127.0.0.1:1/", caBundle: webhooks.caBundle } };
  await register("Validating", "ignored", webhook("ignored", { ...dead, failurePolicy: "Ignore" }));
  expect((await post(maps, { metadata: { name: "a" } })).code).toBe(201);
  await register("Validating", "dead", webhook("dead", dead));
  const refused = await post(maps, { metadata: { name: "b" } });
  expect(refused.code).toBe(500);
  expect(messageOf(refused)).toMatch(
    /^Internal error occurred: failed calling webhook "dead.example.com": failed to call webhook: Post "https:\/\/127.0.0.1:1\/\?timeout=10s": /,
  );
  // Other requests are unaffected.
  expect((await post("/api/v1/namespaces", { metadata: { name: "n" } })).code).toBe(201);
});

it.each([
  ["no answer at all", undefined, "context deadline exceeded"],
  ["text", "<html>", "json parse error"],
  ["another question's answer", { uid: "x", allowed: true }, 'expected response.uid="'],
  [
    "a patch without its type",
    { allowed: true, patch: "W10=" },
    "webhook returned response.patch but not response.patchType",
  ],
  ["a patch that does not fit", patchOf([{ op: "remove", path: "/none" }]), "missing key"],
  [
    "another name",
    patchOf([{ op: "replace", path: "/metadata/namespace", value: "kube-system" }]),
    "does not match the namespace",
  ],
])("%s is refused, and nothing is stored", async (_what, answer, text) => {
  await register("Mutating", "m", webhook("odd", { timeoutSeconds: 1 }));
  webhooks.answer = () => answer;
  const refused = await post(maps, { metadata: { name: "a" } });
  expect(messageOf(refused)).toContain(text);
  expect((await test.send({ path: `${maps}/a` })).code).toBe(404);
});

it.each([
  ["a URL with a space in its host", { url: "https://exa mple.com/" }],
  ["a URL with a port that is none", { url: "https://example.com:99999/" }],
  [
    "an authority that is none",
    { url: "https://127.0.0.1:1/", caBundle: "LS0tLS1CRUdJTiBDRVJUSUZJQ0FURS0tLS0tCnh4Cg==" },
  ],
  ["an authority that is not base64", { url: "https://127.0.0.1:1/", caBundle: "eA==" }],
])("%s is a failure of the webhook, which may be passed over", async (_what, clientConfig) => {
  await register("Validating", "v", webhook("odd", { clientConfig, failurePolicy: "Ignore" }));
  const made = await post(maps, { metadata: { name: "a" } });
  expect(made.code, made.text()).toBe(201);
});

it("a dry run reaches only webhooks without side effects", async () => {
  await register("Validating", "v", webhook("quiet", { sideEffects: "NoneOnDryRun" }));
  expect((await post(`${maps}?dryRun=All`, { metadata: { name: "a" } })).code).toBe(201);
  expect(webhooks.reviews[0]?.request).toMatchObject({ dryRun: true, options: { dryRun: ["All"] } });
  // Stored by an earlier release that accepted it.
  const older = { metadata: { name: "w", uid: "w" }, webhooks: [webhook("loud", { sideEffects: "Some" })] };
  await test.store.create("/registry/validatingwebhookconfigurations/w", utf8(JSON.stringify(older)));
  expect(messageOf(await post(`${maps}?dryRun=All`, { metadata: { name: "a" } }))).toBe(
    'admission webhook "loud.example.com" does not support dry run',
  );
});

it("connections, evictions and bindings are shown as what they are", async () => {
  const resources = ["pods/attach", "pods/eviction", "serviceaccounts/token"];
  const operations = ["CONNECT", "CREATE"];
  await register("Validating", "v", webhook("all", { rules: [{ ...rules[0], operations, resources }] }));
  await post("/api/v1/namespaces/default/serviceaccounts", { metadata: { name: "default" } });
  const spec = { containers: [{ name: "c", image: "i" }] };
  await post("/api/v1/namespaces/default/pods", { metadata: { name: "p" }, spec });
  webhooks.answer = () => ({ allowed: false, status: { message: "no" } });
  const denied = 'admission webhook "all.example.com" denied the request: no';
  const pod = "/api/v1/namespaces/default/pods/p";
  expect(messageOf(await post(`${pod}/attach?container=c&stdin=true`, {}))).toBe(denied);
  expect(webhooks.reviews.at(-1)?.request).toMatchObject({
    operation: "CONNECT",
    subResource: "attach",
    kind: { kind: "PodAttachOptions", version: "v1" },
    object: { container: "c", stdin: true },
  });
  const eviction = { apiVersion: "policy/v1", kind: "Eviction", metadata: { name: "p" } };
  expect(messageOf(await post(`${pod}/eviction`, eviction))).toBe(denied);
  expect(webhooks.reviews.at(-1)?.request).toMatchObject({ kind: { group: "policy", kind: "Eviction" }, name: "p" });
  expect(messageOf(await post("/api/v1/namespaces/default/serviceaccounts/default/token", {}))).toBe(denied);
});

it("a webhook that wants to is asked again after a later one changed the object", async () => {
  await register("Mutating", "a", webhook("again", { reinvocationPolicy: "IfNeeded" }), webhook("once"));
  await register("Mutating", "b", webhook("changes"));
  const paths: string[] = [];
  webhooks.answer = (_review, path) => {
    paths.push(path);
    return path === "/changes" ? patchOf([{ op: "add", path: "/data", value: { x: "1" } }]) : { allowed: true };
  };
  expect((await post(maps, { metadata: { name: "a" } })).code).toBe(201);
  expect(paths).toEqual(["/again", "/once", "/changes", "/again"]);
});

it("a webhook behind a Service is known by the Service's name", async () => {
  const core = "/api/v1/namespaces/default";
  await register(
    "Validating",
    "v",
    webhook("svc", { clientConfig: { service: { name: "hook", namespace: "default" }, caBundle: webhooks.caBundle } }),
  );
  expect(messageOf(await post(maps, { metadata: { name: "a" } }))).toContain(
    'Post "https://hook.default.svc:443/?timeout=10s": service "hook" not found',
  );
  await post(`${core}/services`, { metadata: { name: "hook" }, spec: { ports: [{ port: 443 }] } });
  expect(messageOf(await post(maps, { metadata: { name: "a" } }))).toContain(
    'no endpoints available for service "hook"',
  );
});

it("webhooks that hang take no place of requests that they are not about", async () => {
  const secrets = [{ ...rules[0], resources: ["secrets"] }];
  await register(
    "Validating",
    "v",
    webhook("a", { timeoutSeconds: 30 }),
    webhook("b", { timeoutSeconds: 30, rules: secrets }),
  );
  const released = Promise.withResolvers<object>();
  webhooks.answer = () => released.promise;
  const user = { commonName: "eve", organizations: ["team"] };
  await post("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", {
    metadata: { name: "eve" },
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "cluster-admin" },
    subjects: [{ kind: "User", name: "eve", apiGroup: "rbac.authorization.k8s.io" }],
  });
  const flood = (path: string): Promise<TestAnswer>[] =>
    Array.from({ length: 110 }, (_, index) =>
      test.send({ method: "POST", path, body: { metadata: { name: `m${index}` } }, user }),
    );
  const first = flood(maps);
  await expect.poll(() => webhooks.reviews.length, { timeout: 15_000 }).toBe(100);
  const second = flood("/api/v1/namespaces/default/secrets");
  await expect.poll(() => webhooks.reviews.length, { timeout: 15_000 }).toBe(200);
  const free = await test.send({ method: "POST", path: "/api/v1/namespaces", body: { metadata: { name: "n" } }, user });
  expect(free.code, free.text()).toBe(201);
  // Requests beyond the concurrency limit failed without waiting.
  released.resolve({ allowed: true });
  const codes = (await Promise.all([...first, ...second])).map(({ code }) => code);
  expect(codes.filter((code) => code === 201)).toHaveLength(200);
  expect(codes.filter((code) => code === 500)).toHaveLength(20);
});

it("custom resources pass through webhooks and policies, and keep the shape of their schema", async () => {
  const openAPIV3Schema = {
    type: "object",
    properties: {
      spec: { type: "object", properties: { size: { type: "integer", default: 1 }, color: { type: "string" } } },
    },
  };
  await define(
    test,
    definitionOf("widgets", [
      { name: "v2", schema: { openAPIV3Schema } },
      { name: "v1", schema: { openAPIV3Schema } },
    ]),
  );
  const widgetRules = [{ operations: ["*"], apiGroups: ["example.com"], apiVersions: ["v2"], resources: ["widgets"] }];
  await register("Mutating", "m", webhook("paints", { rules: widgetRules }));
  webhooks.answer = () =>
    patchOf([
      { op: "add", path: "/spec/color", value: "red" },
      { op: "add", path: "/spec/unknown", value: "x" },
    ]);
  const widgets = "/apis/example.com/v1/namespaces/default/widgets";
  const widget = { apiVersion: "example.com/v1", kind: "Widget", metadata: { name: "w" }, spec: {} };
  const made = await post(widgets, widget);
  expect(made.json()).toMatchObject({ apiVersion: "example.com/v1" });
  expect(made.json()["spec"]).toEqual({ size: 1, color: "red" });
  expect(webhooks.reviews.at(-1)?.request).toMatchObject({
    kind: { group: "example.com", version: "v2", kind: "Widget" },
    requestKind: { group: "example.com", version: "v1", kind: "Widget" },
    object: { apiVersion: "example.com/v2", spec: { size: 1 } },
  });
  await register("Validating", "v", webhook("keeps", { rules: widgetRules }));
  webhooks.answer = () => ({ allowed: false });
  expect((await test.send({ method: "DELETE", path: `${widgets}/w` })).code).toBe(400);
});

it("a custom resource is converted for a webhook that wants another version, and back", async () => {
  type Gadget = { readonly apiVersion: string; readonly spec: { host?: string; name?: string; port?: string } };
  const convert = ({ spec, ...rest }: Gadget, apiVersion: string): object => {
    const [name, port] = spec.host?.split(":") ?? [spec.name, spec.port];
    return { ...rest, apiVersion, spec: apiVersion.endsWith("v1") ? { host: `${name}:${port}` } : { name, port } };
  };
  webhooks.answer = ({ request }) => {
    const { desiredAPIVersion, objects } = request as unknown as { desiredAPIVersion?: string; objects: Gadget[] };
    if (desiredAPIVersion === undefined) return patchOf([{ op: "replace", path: "/spec/port", value: "2" }]);
    const convertedObjects = objects.map((object) => convert(object, desiredAPIVersion));
    return { result: { status: "Success" }, convertedObjects };
  };
  const clientConfig = { url: `${webhooks.url}/convert`, caBundle: webhooks.caBundle };
  const conversion = { strategy: "Webhook", webhook: { conversionReviewVersions: ["v1"], clientConfig } };
  await define(test, definitionOf("gadgets", [{ name: "v2" }, { name: "v1" }], { conversion }));
  const gadgets = [{ operations: ["*"], apiGroups: ["example.com"], apiVersions: ["v2"], resources: ["gadgets"] }];
  await register("Mutating", "m", webhook("ports", { rules: gadgets }));
  const gadget = { apiVersion: "example.com/v1", kind: "Gadget", metadata: { name: "g" }, spec: { host: "a:1" } };
  const made = await post("/apis/example.com/v1/namespaces/default/gadgets", gadget);
  expect(made.json()["spec"], made.text()).toEqual({ host: "a:2" });
  const seen = webhooks.reviews.find(({ kind }) => kind === "AdmissionReview")?.request["object"];
  expect(seen).toMatchObject({ apiVersion: "example.com/v2", spec: { name: "a", port: "1" } });
});
