// Tests the change feed of a cluster: its events, resuming, resets and rights. Also tests the history watch in a restore.
import { textAt } from "@keelson/api";
import { must } from "@keelson/base";
import type { FeedEvent } from "@keelson/change-feed/events";
import type { StoreRange } from "@keelson/etcd-client";
import { createVirtualClock, type VirtualClock } from "@keelson/sim";
import { beforeEach, expect, it, vi } from "vitest";
import { define } from "../testing/definitions.ts";
import { historyRoot } from "../testing/history-client.ts";
import { createTestServer, type TestAnswer, type TestRequest, type TestServer } from "../testing/test-server.ts";

const maps = "/api/v1/namespaces/default/configmaps";
const bindings = "/apis/rbac.authorization.k8s.io/v1/namespaces/shop/rolebindings";
const ownMaps = "kinds=cm&namespaces=default";
const bob = { user: { commonName: "bob", organizations: [] } };

let test: TestServer;
let clock: VirtualClock;
beforeEach(async () => {
  clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  test = await createTestServer(clock);
});

/** Returns the revision of the write. */
async function write(method: string, path: string, body?: object): Promise<number> {
  const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
  const answer = await test.send({ method, path, body, headers: { "content-type": type, "user-agent": "tool/1" } });
  expect(answer.code, answer.text()).toBeLessThan(300);
  return test.store.revision();
}

const create = (path: string, name: string, more = {}) => write("POST", path, { metadata: { name }, ...more });

async function open(query: string, who: Partial<TestRequest> = {}): Promise<TestAnswer> {
  const feed = await test.send({ path: `${historyRoot}/feed?watch=true&${query}`, ...who });
  await clock.advance(100);
  return feed;
}

const eventsIn = (feed: TestAnswer): FeedEvent[] =>
  (feed.events() as unknown as FeedEvent[]).filter(({ type }) => type !== "bookmark");

async function read(query: string, who?: Partial<TestRequest>): Promise<FeedEvent[]> {
  const feed = await open(query, who);
  feed.disconnect();
  expect(feed.code, feed.text()).toBe(200);
  return eventsIn(feed);
}

const summary = (events: readonly FeedEvent[]): string[] =>
  events.map((one) => `${one.type} ${"ref" in one ? one.ref.name : "reason" in one ? one.reason : ""}`.trim());

/** Returns the query that resumes the feed from now on. */
const resumed = async (query: string): Promise<string> => `${query}&cursor=${(await read(query)).at(-1)?.cursor}`;

function changeLineage(lineageId: string): void {
  const history = must(test.store.history, "the memory store has a history");
  const scan = history.scan.bind(history);
  history.scan = async (after, options) => ({ ...(await scan(after, options)), lineageId });
}

async function grantBobTheShop(): Promise<void> {
  await create("/api/v1/namespaces", "shop");
  await create(bindings, "bob", {
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "cluster-admin" },
    subjects: [{ kind: "User", name: "bob" }],
  });
}

it("sends a snapshot, and then each change with both versions, its author and its time", async () => {
  await create(maps, "a", { data: { size: "1" } });
  const feed = await open(ownMaps);
  const time = new Date(clock.wallMs()).toISOString();
  const revision = await write("PATCH", `${maps}/a`, { data: { size: "2" } });
  const served = (await test.send({ path: `${maps}/a` })).json();
  await create("/api/v1/namespaces/kube-system/configmaps", "elsewhere");
  await write("DELETE", `${maps}/a`);
  await clock.advance(100);
  const events = eventsIn(feed);
  expect(summary(events)).toEqual(["reset start", "snapshot a", "synced", "update a", "delete a"]);
  const author = { user: "admin", agent: "tool/1" };
  expect(events[3]).toMatchObject({ revision, time, author, before: { data: { size: "1" } }, after: served });
});

it("resumes from cursors in a snapshot and among changes, over several pages and from the archive", async () => {
  for (let i = 0; i < 260; i++) await create(maps, `old-${i}`);
  const query = "kinds=ns,cm&namespaces=default,kube-public";
  const feed = await open(query);
  for (let i = 0; i < 530; i++) await create(maps, `new-${i}`);
  await clock.advance(100);
  const events = eventsIn(feed);
  expect(summary(events).filter((line) => /^snapshot old|^create new/.test(line))).toHaveLength(790);
  test.store.archive(await test.store.revision());
  for (const at of [0, 10, 250, 260, events.length - 531, events.length - 2])
    expect(await read(`${query}&cursor=${events[at]?.cursor}`)).toEqual(events.slice(at + 1));
});

it("a feed that has caught up does not read the store, and sends what a resumed one reads from it", async () => {
  const query = await resumed("kinds=*");
  const feed = await open(query);
  const history = must(test.store.history, "the memory store has a history");
  const reads = [vi.spyOn(history, "scan"), vi.spyOn(history, "revisions")];
  await create(maps, "a");
  await write("PATCH", `${maps}/a`, { data: { size: "2" } });
  await clock.advance(20);
  await create("/api/v1/namespaces/default/services", "web", { spec: { ports: [{ port: 80 }] } });
  await write("DELETE", `${maps}/a`);
  await clock.advance(20);
  for (const spy of reads) expect(spy).not.toHaveBeenCalled();
  expect(eventsIn(feed)).toHaveLength(5);
  expect(eventsIn(feed)).toEqual(await read(query));
});

it("marks the changes of one transaction, and resumes between them", async () => {
  const query = await resumed("kinds=*");
  await create("/api/v1/namespaces/default/services", "web", { spec: { ports: [{ port: 80 }] } });
  const events = await read(query);
  expect(events).toMatchObject([
    { ref: { resource: "ipaddresses" }, hasMore: true },
    { ref: { resource: "services" } },
  ]);
  expect(await read(`kinds=*&cursor=${events[0]?.cursor}`)).toEqual(events.slice(1));
});

it("resets after a gap, and for a cursor of another selection", async () => {
  const query = await resumed(ownMaps);
  expect(await read(query.replace("cm", "configmaps"))).toEqual([]);
  for (const other of [query.replace("cm", "cm,pods"), `${query}&showSecrets=true`])
    expect(summary(await read(other))).toEqual(["reset scope", "synced"]);
  await test.store.compact(await create(maps, "a"));
  expect(summary(await read(query))).toEqual(["reset gap", "snapshot a", "synced"]);
});

it("resets in place of an erased version, and leaves out one that a change replaced", async () => {
  const early = await resumed(ownMaps);
  await create(maps, "a", { data: { password: "hunter2" } });
  const late = await resumed(ownMaps);
  await write("PATCH", `${maps}/a`, { data: { password: "another" } });
  await write("POST", `${historyRoot}/erasures?object=cm/a&namespace=default`);
  expect(summary(await read(early))).toEqual(["reset gap", "snapshot a", "synced"]);
  const [update] = await read(late);
  expect(update).toMatchObject({ type: "update", after: { data: { password: "another" } } });
  expect(update).not.toHaveProperty("before");
});

it("resets if a change is in the index, but no longer in the store", async () => {
  const query = await resumed(ownMaps);
  await create(maps, "a");
  must(test.store.history, "the memory store has a history").revisions = async () => [];
  expect(summary(await read(query))).toEqual(["reset gap", "snapshot a", "synced"]);
});

it("has Leases only if they are named, and resets if their renewals were thinned", async () => {
  const leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
  const all = await resumed("namespaces=default");
  const named = await resumed("kinds=*,leases&namespaces=default");
  await create(leases, "lock");
  const renewal = await write("PATCH", `${leases}/lock`, { spec: { holderIdentity: "a" } });
  await write("PATCH", `${leases}/lock`, { spec: { holderIdentity: "b" } });
  expect(summary(await read(named))).toEqual(["create lock", "update lock", "update lock"]);
  test.store.thin([renewal]);
  expect(await read(all)).toEqual([]);
  expect(summary(await read(named))[0]).toBe("reset gap");
});

it("a restore resets the feed and the history watch, whether they are open or resume", async () => {
  const query = await resumed(ownMaps);
  const feed = await open(query);
  const watch = await test.send({ path: `${historyRoot}/changes?watch=true` });
  changeLineage("");
  expect((await open(query)).code).toBe(503);
  changeLineage("f");
  const laterWatch = await test.send({ path: `${historyRoot}/changes?watch=true&since=999999&lineage=0` });
  await clock.advance(3_000);
  expect(summary(eventsIn(feed))).toEqual(["reset restore", "synced"]);
  expect(summary(await read(query))).toEqual(["reset restore", "synced"]);
  const reset = { type: "RESET", object: { revision: await test.store.revision(), lineage: "f" } };
  for (const one of [watch, laterWatch])
    expect(one.events().filter(({ type }) => type !== "BOOKMARK")).toEqual([reset]);
});

it("sends a Secret's values only if they are asked for", async () => {
  const secrets = "/api/v1/namespaces/default/secrets";
  await create(secrets, "db", { data: { password: "aHVudGVyMg==" } });
  const hidden = await open("kinds=secrets");
  const shown = await open("kinds=secrets&showSecrets=true");
  await write("PATCH", `${secrets}/db`, { data: { password: "aHVudGVyMw==" } });
  await clock.advance(100);
  expect(shown.text().match(/aHVudGVy/g)).toHaveLength(3);
  expect(hidden.text()).not.toContain("aHVudGVy");
  expect(eventsIn(hidden).at(-1)).toMatchObject({ after: { data: { password: "(hidden, changed)" } } });
});

it("fails instead of leaving out what the caller may not list, also when a right is revoked", async () => {
  await grantBobTheShop();
  for (const query of ["", "namespaces=shop", "kinds=cm", "kinds=cm&namespaces=shop,default"])
    expect((await open(query, bob)).code, query).toBe(403);
  const feed = await open("kinds=cm&namespaces=shop", bob);
  await write("DELETE", `${bindings}/bob`);
  await create("/api/v1/namespaces/shop/configmaps", "later");
  await clock.advance(100);
  expect(summary(eventsIn(feed))).toEqual(["reset start", "synced"]);
  expect(feed.ended).toBe(true);
});

it("a right within a namespace does not resume from before its creation", async () => {
  const query = "kinds=cm&namespaces=shop";
  const earlier = await read(query);
  await grantBobTheShop();
  for (const { cursor } of earlier)
    expect(summary(await read(`${query}&cursor=${cursor}`, bob))).toEqual(["reset gap", "synced"]);
});

it("with a label selector, an object that enters the selection is created, and one that leaves it is deleted", async () => {
  const relabel = (name: string, app: string | null) =>
    write("PATCH", `${maps}/${name}`, { metadata: { labels: { app } } });
  for (const name of ["a", "b"]) await create(maps, name);
  await relabel("a", "web");
  const query = `${ownMaps}&labelSelector=app=web,tier!=test`;
  const feed = await open(query);
  await relabel("b", "db");
  await relabel("b", "web");
  await write("PATCH", `${maps}/b`, { data: { size: "2" } });
  await relabel("a", null);
  for (const name of ["a", "b"]) await write("DELETE", `${maps}/${name}`);
  await clock.advance(100);
  const events = eventsIn(feed);
  expect(summary(events)).toEqual([
    "reset start",
    "snapshot a",
    "synced",
    "create b",
    "update b",
    "delete a",
    "delete b",
  ]);
  const marks = events.slice(3).map((one) => ("selection" in one ? one.selection : ""));
  expect(marks).toEqual(["entered", "", "left", ""]);
  expect(events[5]).toMatchObject({ before: { metadata: { labels: { app: "web" } } } });
  const cursor = `cursor=${events[2]?.cursor}`;
  expect(await read(`${ownMaps}&labelSelector=tier!=test,app=web&${cursor}`)).toEqual(events.slice(3));
  for (const other of [ownMaps, `${ownMaps}&labelSelector=app=db`])
    expect(summary(await read(`${other}&${cursor}`))[0]).toBe("reset scope");
});

it("warns of a kind or a namespace that is not there, and has the kind's objects if it turns out cluster-scoped", async () => {
  const feed = await open("kinds=widgets.example.com&namespaces=default,shpo");
  expect(feed.headers["warning"]).toMatch(/kind widgets.example.com is not installed.*namespace shpo does not exist/);
  const schema = { openAPIV3Schema: { type: "object" } };
  const spec = {
    group: "example.com",
    scope: "Cluster",
    names: { plural: "widgets", kind: "Widget" },
    versions: [{ name: "v1", served: true, storage: true, schema }],
  };
  await define(test, { metadata: { name: "widgets.example.com" }, spec });
  await clock.advance(3_000);
  await create("/apis/example.com/v1/widgets", "blue", { apiVersion: "example.com/v1", kind: "Widget" });
  await clock.advance(100);
  expect(summary(eventsIn(feed))).toEqual(["reset start", "synced", "reset scope", "synced", "create blue"]);
  expect((await open("kinds=widgets,cm&namespaces=default")).headers["warning"]).toBeUndefined();
});

it("reads large objects a few at a time, in a snapshot and among changes", async () => {
  const query = await resumed(ownMaps);
  for (let i = 0; i < 30; i++) await create(maps, `large-${i}`, { data: { text: "x".repeat(400_000) } });
  const history = must(test.store.history, "the memory store has a history");
  const ranges = vi.spyOn(history as Required<typeof history>, "range");
  const revisions = vi.spyOn(history, "revisions");
  for (const one of [ownMaps, query])
    expect(summary(await read(one)).filter((line) => /large/.test(line))).toHaveLength(30);
  const pages = await Promise.all(ranges.mock.results.map(({ value }) => value as Promise<StoreRange>));
  expect(Math.max(...pages.map(({ entries }) => entries.length))).toBe(3);
  expect(Math.max(...revisions.mock.calls.map(([wanted]) => wanted.length))).toBe(8);
});

it("hides and marks a Secret's annotations and labels that hold a value, also an earlier one", async () => {
  const secrets = "/api/v1/namespaces/default/secrets";
  const labels = { app: "postgresql", team: "blue" };
  const annotations = { was: "swordfish", owner: "ann", "meta.helm.sh/release-name": "db" };
  const metadata = { name: "db", labels, annotations };
  await write("POST", secrets, { metadata, stringData: { username: "postgres", password: "swordfish" } });
  let revision = 0;
  for (const password of ["marlin-1", "marlin-2"])
    revision = await write("PATCH", `${secrets}/db`, { stringData: { password } });
  const query = "kinds=secrets&namespaces=default";
  const feed = await open(query);
  await write("PATCH", `${secrets}/db`, { stringData: { password: "marlin-3" } });
  await clock.advance(100);
  const hidden = { labels: { app: "(hidden)", team: "blue" }, annotations: { ...annotations, was: "(hidden)" } };
  expect(eventsIn(feed).filter((one) => "ref" in one)).toMatchObject([
    { after: { metadata: hidden } },
    { before: { metadata: hidden }, after: { metadata: hidden } },
  ]);
  for (const route of ["states?", "changes?patch=true&", "blames?"]) {
    const answer = await test.send({
      path: `${historyRoot}/${route}namespace=default&object=secrets${route === "states?" ? "" : "/db"}`,
    });
    expect([answer.code, answer.text().includes("swordfish")], route).toEqual([200, false]);
  }
  // Without the earlier values, any annotation of an unknown meaning could hold one.
  await test.store.compact(revision);
  const unknown = { ...hidden.annotations, owner: "(hidden)" };
  expect((await read(query))[1]).toMatchObject({ after: { metadata: { ...hidden, annotations: unknown } } });
});

it("a feed and a history watch end when the ServiceAccount of their token is deleted", async () => {
  const accounts = "/api/v1/namespaces/default/serviceaccounts";
  await create(accounts, "reader");
  await create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings", "reader", {
    roleRef: { apiGroup: "rbac.authorization.k8s.io", kind: "ClusterRole", name: "cluster-admin" },
    subjects: [{ kind: "ServiceAccount", name: "reader", namespace: "default" }],
  });
  const issued = await test.send({ method: "POST", path: `${accounts}/reader/token`, body: { spec: {} } });
  const reader = { user: null, headers: { authorization: `Bearer ${textAt(issued.json(), "status", "token")}` } };
  const feed = await open(ownMaps, reader);
  const watch = await test.send({ path: `${historyRoot}/changes?watch=true`, ...reader });
  await create(maps, "earlier");
  await clock.advance(2_000);
  await write("DELETE", `${accounts}/reader`);
  await create(maps, "later");
  await clock.advance(2_000);
  for (const one of [feed, watch])
    expect([one.text().includes("earlier"), one.text().includes("later"), one.ended]).toEqual([true, false, true]);
  expect((await open(ownMaps, reader)).code).toBe(401);
});

it("rejects what it does not understand", async () => {
  for (const query of [
    "cursor=17",
    "kinds=nothing",
    "kinds=cm/a",
    "kinds=",
    "namespaces=",
    "namespace=default",
    "labelSelector=",
    "labelSelector=a%20in",
  ])
    expect((await open(query)).code, query).toBe(400);
});
