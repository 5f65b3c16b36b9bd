// Proves who may write and read stored logs, and that they stay readable after their pod or node is gone.
import { must } from "@keelson/base";
import { encodeChunk, MemoryLogStore, subjectOf } from "@keelson/logs";
import { createVirtualClock } from "@keelson/sim";
import { expect, test } from "vitest";
import { createTestServer, startExchange, type TestAnswer, type TestRequest } from "../testing/test-server.ts";

const pods = "/api/v1/namespaces/default/pods";
const node = (name: string): TestRequest["user"] => ({
  commonName: `system:node:${name}`,
  organizations: ["system:nodes"],
});
const line = (second: number, text: string): string => `2026-01-31T12:00:0${second}.000000000Z o ${text}\n`;
const textsOf = (answer: TestAnswer): unknown[] =>
  answer.events().map((event) => ("text" in event ? event.text : event.type));

async function cluster(storeCount = 1) {
  const stores = Array.from({ length: storeCount }, (_, i) => new MemoryLogStore(`store-${i}`));
  const clock = createVirtualClock(() => Promise.resolve());
  const immediate = { ...clock, soon: queueMicrotask };
  const api = await createTestServer(immediate, [], undefined, {}, { logStores: () => stores });
  const send = async (request: TestRequest): Promise<TestAnswer> => {
    const answer = await api.send(request);
    await expect.poll(() => answer.ended, { interval: 1, timeout: 20_000 }).toBe(true);
    return answer;
  };
  await send({
    method: "POST",
    path: "/api/v1/namespaces/default/serviceaccounts",
    body: { metadata: { name: "default" } },
  });
  const createPod = async (name: string, nodeName: string, more: object = {}): Promise<object> => {
    const body = { metadata: { name, ...more }, spec: { nodeName, containers: [{ name: "app", image: "web" }] } };
    const { uid, resourceVersion } = (await send({ method: "POST", path: pods, body })).json()["metadata"] as never;
    return { namespace: "default", pod: name, uid, resourceVersion, container: "app", restart: 0 };
  };
  const ship = (from: string, chunks: readonly object[], user = node(from)): Promise<TestAnswer> =>
    send({
      method: "POST",
      path: `/apis/logs.keelson.io/v1/nodes/${from}/chunks`,
      body: { chunks },
      ...(user && { user }),
    });
  const read = (query: string, user?: TestRequest["user"]): Promise<TestAnswer> =>
    send({ path: `/apis/logs.keelson.io/v1/namespaces/default/lines?${query}`, ...(user && { user }) });
  const remove = (name: string): Promise<TestAnswer> =>
    send({ method: "DELETE", path: `${pods}/${name}?gracePeriodSeconds=0` });
  return { api, stores, send, createPod, ship, read, remove };
}

test("a node writes the logs of its own pods only, also after their deletion, and reads none", async () => {
  const { createPod, ship, read, remove } = await cluster();
  const [own, foreign] = [await createPod("own", "a"), await createPod("foreign", "b")];
  const chunks = (second: number): object[] => [
    { ...own, lines: line(second, "mine") },
    { ...foreign, lines: line(second, "not mine") },
    { ...own, container: "other", lines: line(second, "no such container") },
  ];
  expect((await ship("a", chunks(1))).json()).toEqual({ rejected: [1, 2] });
  await Promise.all([remove("own"), remove("foreign")]);
  expect((await ship("a", chunks(2))).json()).toEqual({ rejected: [1, 2] });
  expect((await ship("b", chunks(3), node("a"))).code).toBe(403);
  expect((await ship("a", [{ ...own, lines: "no time\n" }])).code).toBe(400);
  expect(textsOf(await read(""))).toEqual(["mine", "mine", "end"]);
  expect((await read("pod=foreign", node("a"))).code).toBe(403);
});

test("a reader needs pods/log, for the namespace or for the named pod", async () => {
  const { createPod, ship, read, send } = await cluster();
  for (const name of ["one", "two"]) await ship("a", [{ ...(await createPod(name, "a")), lines: line(1, name) }]);
  const rbac = "/apis/rbac.authorization.k8s.io/v1/namespaces/default";
  const rules = [{ apiGroups: [""], resources: ["pods/log"], verbs: ["get"], resourceNames: ["one"] }];
  const binding = { roleRef: { kind: "Role", name: "r" }, subjects: [{ kind: "User", name: "ada" }] };
  await send({ method: "POST", path: `${rbac}/roles`, body: { metadata: { name: "r" }, rules } });
  await send({ method: "POST", path: `${rbac}/rolebindings`, body: { metadata: { name: "r" }, ...binding } });
  const ada = { commonName: "ada", organizations: [] };
  expect(textsOf(await read("pod=one", ada))).toEqual(["one", "end"]);
  expect([(await read("pod=two", ada)).code, (await read("", ada)).code]).toEqual([403, 403]);
});

test("selects by workload, labels and text, from two of three stores, and rejects bad parameters", async () => {
  const { createPod, ship, read, stores } = await cluster(3);
  const ownerReferences = [
    { apiVersion: "apps/v1", kind: "ReplicaSet", name: "my.web-5d", uid: "1", controller: true },
  ];
  const web = await createPod("web", "a", { labels: { "pod-template-hash": "5d" }, ownerReferences });
  const db = await createPod("db", "a", { labels: { app: "db" } });
  await ship("a", [
    { ...web, lines: line(1, "GET /") + line(3, "POST /") },
    { ...db, lines: line(2, "select") },
  ]);
  expect(stores.map(({ messages }) => messages.length).sort((a, b) => a - b)).toEqual([0, 2, 2]);
  expect(textsOf(await read("tail=2"))).toEqual(["select", "POST /", "end"]);
  expect(textsOf(await read("limit=1&workload=replicaset/my.web-5d"))).toEqual(["GET /", "end"]);
  expect(textsOf(await read("workload=deployment/my.web&grep=(%3Fi)^post"))).toEqual(["POST /", "end"]);
  expect(textsOf(await read("pod=*"))).toEqual(["end"]);
  for (const store of stores.slice(0, 1)) store.isConnected = false;
  expect(textsOf(await read("labelSelector=app%3Ddb"))).toEqual(["warning", "select", "end"]);
  for (const query of ["grep=(", "since=yesterday", "tail=10001", "colour=red", "workload=web"])
    expect((await read(query)).code, query).toBe(400);
});

test("pods/log falls back to the store without the node, and without the pod", async () => {
  const { createPod, ship, send, remove } = await cluster();
  const run = await createPod("web", "a");
  await ship("a", [
    { ...run, lines: line(1, "crashed") },
    { ...run, restart: 1, lines: line(2, "started") + line(3, "ready") },
  ]);
  const log = async (query: string): Promise<string> => (await send({ path: `${pods}/web/log?${query}` })).text();
  expect(await log("")).toBe("started\nready\n");
  await remove("web");
  expect([await log("tailLines=1"), await log("previous=true"), await log("limitBytes=3")]).toEqual([
    "ready\n",
    "crashed\n",
    "sta",
  ]);
  const get = async (name: string, command: string): Promise<number> =>
    (await send({ path: `${pods}/${name}`, headers: { "kubectl-command": command } })).code;
  expect([await get("web", "kubectl logs"), await get("web", "kubectl get"), await get("x", "kubectl logs")]).toEqual([
    200, 404, 404,
  ]);
});

test("no name or label of a pod makes a message that a log store cannot take", async () => {
  const { createPod, ship, read, stores } = await cluster();
  const owner = "€".repeat(300);
  const ownerReferences = [{ apiVersion: "v1", kind: "ReplicaSet", name: `${owner}-5d`, uid: "1", controller: true }];
  const many = Object.fromEntries(Array.from({ length: 2_000 }, (_, i) => [`example.com/label-${i}`, "x".repeat(63)]));
  const labels = { ...many, "pod-template-hash": "5d", app: "web" };
  const name = `${"a.".repeat(126)}a`;
  await ship("a", [{ ...(await createPod(name, "a", { labels, ownerReferences })), lines: line(1, "kept") }]);
  const [message] = stores.flatMap(({ messages }) => messages);
  expect(message?.subject.length).toBeLessThan(3_000);
  expect(message?.bytes.length).toBeLessThan(8_000);
  expect(textsOf(await read(`pod=${name}&labelSelector=app%3Dweb`))).toEqual(["kept", "end"]);
});

test("chunks of earlier releases, which do not name their namespace's UID, go by the time of its creation", async () => {
  const { stores, send, read } = await cluster();
  for (const [pod, year] of [
    ["old", 1969],
    ["new", 2099],
  ] as const) {
    const run = { namespace: "default", pod, uid: pod, container: "app", restart: 0 };
    const header = { ...run, node: "a", labels: {}, defaultContainer: "app" };
    const lines = `${year}-01-31T12:00:00.000000000Z o ${pod}\n`;
    await stores[0]?.append(subjectOf(run, { controller: "", parent: "" }), encodeChunk({ header, lines }));
  }
  for (const name of ["view", "system:past-reader"]) {
    const body = {
      metadata: { name },
      roleRef: { kind: "ClusterRole", name },
      subjects: [{ kind: "User", name: "ada" }],
    };
    await send({ method: "POST", path: "/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings", body });
  }
  expect(textsOf(await read("", { commonName: "ada", organizations: [] }))).toEqual(["new", "end"]);
  expect(textsOf(await read(""))).toEqual(["old", "new", "end"]);
  // The whole past of this namespace does not reach further with a permission in all of them.
  const subjects = [{ kind: "User", name: "ada" }];
  const body = { metadata: { name: "view" }, roleRef: { kind: "ClusterRole", name: "view" }, subjects };
  await send({ method: "POST", path: "/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", body });
  expect(textsOf(await read("", { commonName: "ada", organizations: [] }))).toEqual(["warning", "new", "end"]);
});

test("a deleted pod's log is only for those who could read it when the pod last existed", async () => {
  const { send, createPod, ship, read, remove } = await cluster();
  const ada = { commonName: "ada", organizations: [] };
  const run = async (name: string, text: string, second: number): Promise<unknown> =>
    ship("a", [{ ...(await createPod(name, "a", { labels: { team: text } })), lines: line(second, text) }]);
  await run("early", "password", 1);
  await run("reused", "first", 2);
  await Promise.all([remove("early"), remove("reused")]);
  await run("reused", "second", 3);
  const roleRef = { kind: "ClusterRole", name: "view" };
  const body = { metadata: { name: "r" }, roleRef, subjects: [{ kind: "User", name: "ada" }] };
  await send({ method: "POST", path: "/apis/rbac.authorization.k8s.io/v1/namespaces/default/rolebindings", body });
  await remove("reused");
  expect(textsOf(await read("", ada))).toEqual(["warning", "second", "end"]);
  expect(textsOf(await read(""))).toEqual(["password", "first", "second", "end"]);
  const asKubectl = { user: ada, headers: { "kubectl-command": "kubectl logs" } };
  expect((await send({ path: `${pods}/early`, ...asKubectl })).code).toBe(404);
  expect((await send({ path: `${pods}/early/log`, ...asKubectl })).code).toBe(404);
  expect((await send({ path: `${pods}/reused/log`, ...asKubectl })).text()).toBe("second\n");
  expect((await send({ path: `${pods}/reused`, ...asKubectl })).text()).not.toContain("team");
});

test("the search for a query's runs ends when its client leaves", async () => {
  const { api, createPod, ship, stores } = await cluster();
  const [run, store] = [await createPod("web", "a"), must(stores[0], "there is a store")];
  await ship(
    "a",
    Array.from({ length: 200 }, (_, restart) => ({ ...run, restart, lines: line(1, "text") })),
  );
  const last = store.last.bind(store);
  let lookups = 0;
  const exchange = startExchange(api.server, { path: "/apis/logs.keelson.io/v1/namespaces/default/lines" });
  store.last = (subject) => {
    if (++lookups === 20) exchange.disconnect();
    return last(subject);
  };
  await exchange.handled;
  expect(lookups).toBeLessThan(50);
});
