// Tests the standard admission plugins against a running API server: limit ranges, quotas under concurrent writes, Pod
// Security levels, certificates, and the flags that enable them.
import { mastersRequest } from "@keelson/api/testing/certificates";
import { createVirtualClock, type VirtualClock } from "@keelson/sim";
import { encodeBase64, utf8 } from "@keelson/base";
import { beforeEach, expect, it } from "vitest";
import { quotaControllerOf } from "../quota/run-controller.ts";
import { createTestServer, type TestAnswer, type TestServer } from "../testing/test-server.ts";

const core = "/api/v1/namespaces/default";
let clock: VirtualClock;
let test: TestServer;

const post = (path: string, body: object): Promise<TestAnswer> => test.send({ method: "POST", path, body });
const messageOf = (answer: TestAnswer): unknown => answer.json()["message"];

async function start(...flags: string[]): Promise<void> {
  clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  test = await createTestServer(clock, flags);
  expect((await post(`${core}/serviceaccounts`, { metadata: { name: "default" } })).code).toBe(201);
}

beforeEach(() => start());

const pod = (name: string, spec: object = {}, resources: object = {}): Promise<TestAnswer> =>
  post(`${core}/pods`, { metadata: { name }, spec: { containers: [{ name: "c", image: "i", resources }], ...spec } });

async function quota(hard: object): Promise<void> {
  expect((await post(`${core}/resourcequotas`, { metadata: { name: "q" }, spec: { hard } })).code).toBe(201);
}

const used = async (): Promise<unknown> =>
  ((await test.send({ path: `${core}/resourcequotas/q` })).json()["status"] as Record<string, unknown> | undefined)?.[
    "used"
  ];

it("a limit range fills in what pods leave out and refuses what is too large", async () => {
  const limits = [{ type: "Container", default: { cpu: "500m" }, defaultRequest: { cpu: "100m" }, max: { cpu: "1" } }];
  await post(`${core}/limitranges`, { metadata: { name: "l" }, spec: { limits } });
  expect((await pod("a")).json()).toMatchObject({
    metadata: {
      annotations: { "kubernetes.io/limit-ranger": expect.stringContaining("cpu request for container c") as string },
    },
    spec: { containers: [{ resources: { requests: { cpu: "100m" }, limits: { cpu: "500m" } } }] },
  });
  expect(messageOf(await pod("b", {}, { limits: { cpu: "2" } }))).toBe(
    'pods "b" is forbidden: maximum cpu usage per Container is 1, but limit is 2',
  );
});

it("of a hundred concurrent writers, exactly as many succeed as the quota allows", async () => {
  await quota({ "count/configmaps": "40", configmaps: "40" });
  const answers = await Promise.all(
    Array.from({ length: 100 }, (_, index) => post(`${core}/configmaps`, { metadata: { name: `m${index}` } })),
  );
  expect(answers.filter(({ code }) => code === 201)).toHaveLength(40);
  const refused = answers.filter(({ code }) => code === 403);
  expect(refused).toHaveLength(60);
  expect(messageOf(refused[0] as TestAnswer)).toMatch(
    /^configmaps "m\d+" is forbidden: exceeded quota: q, requested: configmaps=1,count\/configmaps=1, used: configmaps=40,count\/configmaps=40, limited: configmaps=40,count\/configmaps=40$/,
  );
  expect(await used()).toEqual({ "count/configmaps": "40", configmaps: "40" });
});

it("a quota that is charged without a pause releases deleted objects", async () => {
  await post(`${core}/configmaps`, { metadata: { name: "kept" } });
  await quota({ configmaps: "2" });
  const controllers = [quotaControllerOf(test.server), quotaControllerOf(test.server)];
  for (let second = 0; second < 20; second++) {
    await clock.advance(1_000);
    expect((await post(`${core}/configmaps`, { metadata: { name: "brief" } })).code).toBe(201);
    await test.send({ method: "DELETE", path: `${core}/configmaps/brief` });
    for (const controller of controllers) await controller.pass();
  }
  expect(await used()).toEqual({ configmaps: "1" });
});

it("a quota counts what was there before, and gives back what is deleted", async () => {
  await post(`${core}/configmaps`, { metadata: { name: "old" } });
  await quota({ configmaps: "3", pods: "1" });
  const keeper = quotaControllerOf(test.server);
  await keeper.pass();
  expect(await used()).toEqual({ configmaps: "1", pods: "0" });
  expect((await post(`${core}/configmaps`, { metadata: { name: "old" } })).code).toBe(409);
  expect(await used()).toEqual({ configmaps: "1", pods: "0" });
  await test.send({ method: "DELETE", path: `${core}/configmaps/old` });
  await keeper.pass();
  expect(await used()).toEqual({ configmaps: "0", pods: "0" });
  expect((await post(`${core}/configmaps?dryRun=All`, { metadata: { name: "dry" } })).code).toBe(201);
  expect(await used()).toEqual({ configmaps: "0", pods: "0" });
});

it("the labels of a namespace refuse, warn about and note pods", async () => {
  const label = (mode: string, value: string): object => ({ [`pod-security.kubernetes.io/${mode}`]: value });
  const relabel = (labels: object): Promise<TestAnswer> =>
    test.send({
      method: "PATCH",
      path: "/api/v1/namespaces/default",
      body: { metadata: { labels } },
      headers: { "content-type": "application/merge-patch+json" },
    });
  expect((await pod("before", { hostPID: true })).code).toBe(201);
  const stricter = await relabel({ ...label("enforce", "baseline"), ...label("warn", "restricted") });
  expect(stricter.headers["warning"]).toContain("before: host namespaces");
  expect(messageOf(await pod("a", { hostPID: true }))).toBe(
    'pods "a" is forbidden: violates PodSecurity "baseline:latest": host namespaces (hostPID=true)',
  );
  const warned = await pod("b");
  expect(warned.code).toBe(201);
  expect(warned.headers["warning"]).toContain(
    'would violate PodSecurity \\"restricted:latest\\": allowPrivilegeEscalation != false',
  );
  const template = {
    metadata: { labels: { a: "b" } },
    spec: { hostPID: true, containers: [{ name: "c", image: "i" }] },
  };
  const deployment = await post("/apis/apps/v1/namespaces/default/deployments", {
    metadata: { name: "d" },
    spec: { selector: { matchLabels: { a: "b" } }, template },
  });
  expect([deployment.code, deployment.headers["warning"]]).toEqual([
    201,
    expect.stringContaining("host namespaces (hostPID=true)"),
  ]);
  expect((await relabel(label("enforce", "none"))).json()).toMatchObject({ code: 422, reason: "Invalid" });
});

it("nobody asks for a certificate of the administrators", async () => {
  const spec = {
    signerName: "kubernetes.io/kube-apiserver-client",
    request: encodeBase64(utf8(mastersRequest)),
    usages: ["client auth"],
  };
  const refused = await post("/apis/certificates.k8s.io/v1/certificatesigningrequests", {
    metadata: { name: "c" },
    spec,
  });
  expect(messageOf(refused)).toContain("with system:masters group is not allowed");
});

it("plug-ins are switched off and on by their names", async () => {
  await start(
    "--disable-admission-plugins=ResourceQuota,PodSecurity",
    "--enable-admission-plugins=PodTolerationRestriction",
  );
  await quota({ pods: "0" });
  const annotations = {
    "scheduler.alpha.kubernetes.io/defaultTolerations": '[{"key":"a","operator":"Exists"}]',
    "scheduler.alpha.kubernetes.io/tolerationsWhitelist":
      '[{"key":"a","operator":"Exists"},{"key":"node.kubernetes.io/not-ready","operator":"Exists"},{"key":"node.kubernetes.io/unreachable","operator":"Exists"}]',
  };
  await test.send({
    method: "PATCH",
    path: "/api/v1/namespaces/default",
    body: { metadata: { annotations } },
    headers: { "content-type": "application/merge-patch+json" },
  });
  const made = await pod("a");
  expect(made.code, made.text()).toBe(201);
  expect(made.json()["spec"]).toMatchObject({
    tolerations: expect.arrayContaining([{ key: "a", operator: "Exists" }]) as unknown[],
  });
  expect(messageOf(await pod("b", { tolerations: [{ key: "b", operator: "Exists" }] }))).toContain(
    "conflict with its namespace whitelist",
  );
});

it("a service account that enforces mountable Secrets allows only those that it lists", async () => {
  const metadata = { name: "strict", annotations: { "kubernetes.io/enforce-mountable-secrets": "true" } };
  await post(`${core}/serviceaccounts`, { metadata, secrets: [{ name: "own" }], imagePullSecrets: [{ name: "own" }] });
  const usesOf = (name: string) => {
    const variable = { name: "V", valueFrom: { secretKeyRef: { name, key: "k" } } };
    return {
      volume: { volumes: [{ name: "v", secret: { secretName: name } }] },
      env: { containers: [{ name: "c", image: "i", env: [variable] }] },
      init: { initContainers: [{ name: "d", image: "i", envFrom: [{ secretRef: { name } }] }] },
      pull: { imagePullSecrets: [{ name }] },
    };
  };
  for (const [name, spec] of Object.entries(usesOf("other"))) {
    const answer = await pod(name, { serviceAccountName: "strict", ...spec });
    expect(messageOf(answer)).toMatch(/="other" is not allowed because service account strict does not reference/);
    expect((await pod(`default-${name}`, spec)).code).toBe(201);
  }
  for (const [name, spec] of Object.entries(usesOf("own")))
    expect((await pod(name, { serviceAccountName: "strict", ...spec })).code).toBe(201);
  const running = (await test.send({ path: `${core}/pods/env` })).json();
  const body = {
    ...running,
    spec: { ...(running["spec"] as object), ephemeralContainers: usesOf("other").init.initContainers },
  };
  const debugged = await test.send({ method: "PUT", path: `${core}/pods/env/ephemeralcontainers`, body });
  expect(messageOf(debugged)).toMatch(/ephemeral container d with envFrom/);
});

it("a label or annotation without an effect is named in a warning", async () => {
  const warningOf = async (name: string, selector: string): Promise<unknown> => {
    const annotations = { "scheduler.alpha.kubernetes.io/node-selector": selector };
    return (await post("/api/v1/namespaces", { metadata: { name, annotations } })).headers["warning"];
  };
  expect(await warningOf("a", "team=a")).toContain("[scheduler.alpha.kubernetes.io/node-selector]: has no effect");
  expect(await warningOf("b", "")).toBeUndefined();
});
