// Tests features that clients other than kubectl use: watches over WebSocket, tables of kinds without rows, and texts
// that libraries match on.
import { createVirtualClock } from "@keelson/sim";
import { beforeEach, expect, it } from "vitest";
import { createTestServer, type TestServer } from "./testing/test-server.ts";

const core = "/api/v1/namespaces/default";
const upgrade = { connection: "Upgrade", upgrade: "websocket", "sec-websocket-key": "x" };
let test: TestServer;
beforeEach(async () => {
  test = await createTestServer(createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve))));
});

const configMap = (name: string): object => ({ metadata: { name }, data: {} });

it("a watch over a WebSocket has one event in each message of text", async () => {
  await test.send({ method: "POST", path: `${core}/configmaps`, body: configMap("first") });
  const watch = await test.send({ path: `${core}/configmaps?watch=true`, headers: upgrade });
  expect(watch.code).toBe(101);
  await test.send({ method: "POST", path: `${core}/configmaps`, body: configMap("second") });
  await expect.poll(() => watch.text()).toContain('"second"');
  // Only a frame header separates two events.
  const messages = watch
    .text()
    .split(/(?=\{"type":)/)
    .slice(1);
  expect(messages.map((message) => (JSON.parse(message.replace(/[^}]*$/, "")) as { type: string }).type)).toEqual([
    "ADDED",
    "ADDED",
  ]);
  expect(watch.text()).not.toContain("\n");
  watch.disconnect();
  await expect.poll(() => watch.ended).toBe(true);
  expect(test.server.watches.open).toBe(0);
});

it("a watch that is refused is refused before it becomes a WebSocket", async () => {
  const refused = await test.send({ path: `${core}/configmaps?watch=true&labelSelector=%3D`, headers: upgrade });
  expect(refused.code).toBe(400);
});

it("the answer to a question is no table", async () => {
  const path = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";
  const body = { spec: { resourceAttributes: { verb: "get", resource: "pods" } } };
  const table = "application/json;as=Table;v=v1;g=meta.k8s.io";
  const ask = (accept: string) => test.send({ method: "POST", path, body, headers: { accept } });
  expect((await ask(table)).json()).toMatchObject({ code: 406, reason: "NotAcceptable" });
  expect((await ask(`${table},application/json`)).json()).toMatchObject({ status: { allowed: true } });
});

it("who may not grant a right reads which one, as a rule", async () => {
  const rbac = "/apis/rbac.authorization.k8s.io/v1";
  const send = (path: string, body: object, user?: object) =>
    test.send({
      method: "POST",
      path: `${rbac}/${path}`,
      body,
      ...(user === undefined ? {} : { user: user as never }),
    });
  const apiGroups = ["rbac.authorization.k8s.io"];
  await send("clusterroles", { metadata: { name: "r" }, rules: [{ apiGroups, resources: ["*"], verbs: ["create"] }] });
  await send("clusterrolebindings", {
    metadata: { name: "r" },
    roleRef: { apiGroup: apiGroups[0], kind: "ClusterRole", name: "r" },
    subjects: [{ kind: "User", name: "bob", apiGroup: apiGroups[0] }],
  });
  const wanted = [{ apiGroups: [""], resources: ["nodes"], verbs: ["get", "list"] }];
  const refused = await send(
    "clusterroles",
    { metadata: { name: "more" }, rules: wanted },
    { commonName: "bob", organizations: [] },
  );
  expect(refused.code).toBe(403);
  expect(refused.json()["message"]).toContain(
    'is attempting to grant RBAC permissions not currently held:\n{APIGroups:[""], Resources:["nodes"], Verbs:["get" "list"]}',
  );
});

it("a scale has columns of its own, and a Job says that it chose its labels itself", async () => {
  const template = { metadata: { labels: { a: "b" } }, spec: { containers: [{ name: "c", image: "i" }] } };
  const apps = "/apis/apps/v1/namespaces/default/deployments";
  const spec = { replicas: 3, selector: { matchLabels: { a: "b" } }, template };
  await test.send({ method: "POST", path: apps, body: { metadata: { name: "web" }, spec } });
  const accept = "application/json;as=Table;v=v1;g=meta.k8s.io";
  const table = (await test.send({ path: `${apps}/web/scale`, headers: { accept } })).json();
  const names = (table["columnDefinitions"] as { name: string }[]).map(({ name }) => name);
  expect([names, (table["rows"] as { cells: unknown[] }[])[0]?.cells.slice(0, 3)]).toEqual([
    ["Name", "Desired", "Available", "Age"],
    ["web", 3, 0],
  ]);
  const job = { metadata: { name: "j" }, spec: { template: { spec: { ...template.spec, restartPolicy: "Never" } } } };
  const made = await test.send({ method: "POST", path: "/apis/batch/v1/namespaces/default/jobs", body: job });
  expect(made.json()).toMatchObject({ spec: { manualSelector: false } });
});

it("who checks tokens reads which algorithms the keys have", async () => {
  const document = await test.send({ path: "/.well-known/openid-configuration" });
  expect(document.json()).toMatchObject({ id_token_signing_alg_values_supported: ["ES256"] });
});
