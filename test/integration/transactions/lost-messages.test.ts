// Proves that a write whose request or response is lost takes effect at most once, and that its response is true: the
// real outcome, or a 500 that no client repeats by itself.
import { afterEach, assert, beforeEach, expect, test } from "vitest";
import type { TestAnswer } from "../../../services/apiserver/src/testing/test-server.ts";
import { core, RelayedCluster, type RelayedServer } from "./relayed-cluster.ts";

const maps = `${core}/configmaps`;
const map = `${maps}/m`;
const key = "/configmaps/";

let cluster: RelayedCluster;
let a: RelayedServer;
let b: RelayedServer;

beforeEach(async () => {
  cluster = await RelayedCluster.start();
  ({ a, b } = cluster);
});

afterEach(() => assert(a.fault === undefined, "the fault has hit"));

async function expectUncertain(request: Promise<TestAnswer>): Promise<void> {
  const answer = await cluster.finish(request);
  expect([answer.code, answer.headers["retry-after"]], answer.text()).toEqual([500, undefined]);
  expect(answer.text()).toContain("unknown whether");
}

test("of two equal increments of one version, only one is reported as stored", async () => {
  const read = (await a.send("POST", maps, { metadata: { name: "m" }, data: { count: "0" } })).json();
  const incremented = { ...read, data: { count: "1" } };
  a.fault = { kind: "lose-request", key, meanwhile: () => b.send("PUT", map, incremented) };
  await expectUncertain(a.send("PUT", map, incremented));
  expect(await b.read(map)).toHaveProperty("data.count", "1");
});

test("a lost update is sent again if nothing else has happened", async () => {
  await a.send("POST", maps, { metadata: { name: "m" } });
  a.fault = { kind: "lose-request", key };
  expect((await cluster.finish(a.send("PATCH", map, { data: { by: "a" } }))).code).toBe(200);
  expect(await b.read(map)).toHaveProperty("data.by", "a");
});

test("a JSON patch removes one finalizer", async () => {
  await a.send("POST", maps, { metadata: { name: "m", finalizers: ["example.com/a", "example.com/b"] } });
  a.fault = { kind: "lose-response", key, meanwhile: () => b.send("PATCH", map, { data: { by: "b" } }) };
  await expectUncertain(a.send("PATCH", map, [{ op: "remove", path: "/metadata/finalizers/0" }]));
  expect(await b.read(map)).toHaveProperty("metadata.finalizers", ["example.com/b"]);
});

test("a create with generateName that may still arrive is not repeated, and does not invite a retry", async () => {
  a.fault = { kind: "lose-request", key };
  await expectUncertain(a.send("POST", maps, { metadata: { generateName: "m-" } }));
  expect((await b.read(maps))["items"]).toEqual([]);
});

test("a create with generateName that was stored is recognized by its UID", async () => {
  a.fault = { kind: "lose-response", key };
  const created = await cluster.finish(a.send("POST", maps, { metadata: { generateName: "m-" } }));
  expect(created.code).toBe(201);
  expect((await b.read(maps))["items"]).toMatchObject([{ metadata: created.json()["metadata"] }]);
});

test("a create with generateName draws no second name when its object has been changed", async () => {
  const change = () =>
    b.send("PATCH", `${maps}/${cluster.keysAfter(0).at(-1)?.[0]?.split("/")[2]}`, { data: { by: "b" } });
  a.fault = { kind: "lose-response", key, meanwhile: change };
  await expectUncertain(a.send("POST", maps, { metadata: { generateName: "m-" } }));
  expect((await b.read(maps))["items"]).toHaveLength(1);
});

test.each([map, `${maps}?labelSelector=old`])("DELETE %s leaves the successor", async (path) => {
  await a.send("POST", maps, { metadata: { name: "m", labels: { old: "" } } });
  a.fault = { kind: "lose-response", key, meanwhile: () => b.send("POST", maps, { metadata: { name: "m" } }) };
  await expectUncertain(a.send("DELETE", path));
  expect((await b.send("GET", map)).code).toBe(200);
});

test.each(["POST", "PUT", "PATCH"])(
  "a stored %s is neither refused nor replayed over a later write",
  async (method) => {
    const first = { metadata: { name: "m" } };
    const read = method === "POST" ? first : (await a.send("POST", maps, first)).json();
    a.fault = { kind: "lose-response", key, meanwhile: () => b.send("PATCH", map, { data: { by: "b" } }) };
    const body = { ...(method === "PATCH" ? {} : read), data: { by: "a" } };
    await expectUncertain(a.send(method, method === "POST" ? maps : map, body));
    expect(await b.read(map)).toHaveProperty("data.by", "b");
  },
);

test("a stored patch is not answered with 404 after a later deletion", async () => {
  await a.send("POST", maps, { metadata: { name: "m" } });
  a.fault = { kind: "lose-response", key, meanwhile: () => b.send("DELETE", map) };
  await expectUncertain(a.send("PATCH", map, { data: { by: "a" } }));
});

test("a Service's lost DELETE does not release the node port of its next owner", async () => {
  const spec = { type: "NodePort", ports: [{ port: 80, nodePort: 30_080 }] };
  const create = (name: string) => b.send("POST", `${core}/services`, { metadata: { name }, spec });
  await create("first");
  const meanwhile = async () => {
    await b.send("DELETE", `${core}/services/first`);
    await create("second");
  };
  a.fault = { kind: "lose-request", key: "/services/", meanwhile };
  await expectUncertain(a.send("DELETE", `${core}/services/first`));
  expect((await create("third")).code).toBe(422);
});

test.each(["lose-request", "lose-response"] as const)("after %s, a create is charged once", async (kind) => {
  await a.send("POST", `${core}/resourcequotas`, { metadata: { name: "q" }, spec: { hard: { configmaps: "5" } } });
  a.fault = { kind, key };
  expect((await cluster.finish(a.send("POST", maps, { metadata: { name: "m" } }))).code).toBe(201);
  expect(await b.read(`${core}/resourcequotas/q`)).toHaveProperty("status.used.configmaps", "1");
});
