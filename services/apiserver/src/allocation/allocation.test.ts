// Tests allocation from ServiceCIDRs, IPAddress objects and their repair, also in data that has only the reservation keys.
import { utf8 } from "@keelson/base";
import { createVirtualClock, type VirtualClock } from "@keelson/sim";
import { beforeEach, expect, test } from "vitest";
import { allocationCheckMs } from "../limits.ts";
import { createTestServer, type TestServer } from "../testing/test-server.ts";
import { releaseUnused, repairAllocations, restoreAllocations } from "./repair-loop.ts";

const drain = () => new Promise<void>((resolve) => setImmediate(resolve));
const services = "/api/v1/namespaces/default/services";
const networking = "/apis/networking.k8s.io/v1";
const reservation = (ip: string): string => `/registry/ranges/serviceips/${ip}`;

let clock: VirtualClock;
let api: TestServer;

beforeEach(async () => {
  clock = createVirtualClock(drain);
  api = await createTestServer(clock, ["--service-cluster-ip-range=10.96.0.0/29"]);
});

async function send(method: string, path: string, body?: object) {
  const type = method === "PATCH" ? "application/merge-patch+json" : "application/json";
  const answer = await api.send({ method, path, body, headers: { "content-type": type } });
  await drain();
  return answer;
}

/** The cluster IP, or the status code of a rejection. */
async function createService(name: string, clusterIP?: string): Promise<string | number> {
  const answer = await send("POST", services, { metadata: { name }, spec: { ports: [{ port: 80 }], clusterIP } });
  return answer.code === 201 ? (answer.json()["spec"] as { clusterIP: string }).clusterIP : answer.code;
}

async function parentOf(ip: string): Promise<string | undefined> {
  const answer = await send("GET", `${networking}/ipaddresses/${ip}`);
  return answer.code === 200 ? (answer.json()["spec"] as { parentRef: { name: string } }).parentRef.name : undefined;
}

async function deleteKey(key: string): Promise<void> {
  const { entry } = await api.server.store.get(key);
  await api.server.store.delete(key, entry?.modRevision ?? 0);
  await drain();
}

test("a full range is extended by a ServiceCIDR, which stops being used when it is deleted", async () => {
  expect((await send("GET", `${networking}/servicecidrs/kubernetes`)).json()).toMatchObject({
    spec: { cidrs: ["10.96.0.0/29"] },
  });
  const first = await Promise.all(["a", "b", "c", "d", "e"].map((name) => createService(name)));
  expect(new Set(first)).toEqual(new Set([2, 3, 4, 5, 6].map((host) => `10.96.0.${host}`)));
  for (const [i, ip] of first.entries()) expect(await parentOf(String(ip))).toBe("abcde"[i]);
  expect(await createService("f")).toBe(500);
  const metadata = { name: "more", finalizers: ["example.com/hold"] };
  await send("POST", `${networking}/servicecidrs`, { metadata, spec: { cidrs: ["10.97.0.0/24"] } });
  expect(await createService("g", "10.97.0.9")).toBe("10.97.0.9");
  expect(await createService("f")).toMatch(/^10\.97\.0\./);
  await send("DELETE", `${networking}/servicecidrs/more`);
  expect([await createService("h"), await createService("h", "10.97.0.10")]).toEqual([500, 422]);
  expect((await send("PATCH", `${services}/g`, { metadata: { labels: { a: "b" } } })).code).toBe(200);
});

test("an IPAddress lasts as long as its Service, and a user's own blocks the address", async () => {
  expect(await parentOf("10.96.0.1")).toBe("kubernetes");
  const racing = await Promise.all(["a", "b"].map((name) => createService(name, "10.96.0.2")));
  expect(racing).toEqual(["10.96.0.2", 422]);
  expect(await parentOf("10.96.0.2")).toBe("a");
  await send("DELETE", `${services}/a`);
  expect(await createService("Invalid", "10.96.0.2")).toBe(422);
  expect(await parentOf("10.96.0.2")).toBeUndefined();
  const spec = { parentRef: { group: "example.com", resource: "gateways", name: "mine" } };
  await send("POST", `${networking}/ipaddresses`, { metadata: { name: "10.96.0.2" }, spec });
  expect(await createService("a", "10.96.0.2")).toBe(422);
  await releaseUnused(api.server, await releaseUnused(api.server, new Map()));
  expect(await parentOf("10.96.0.2")).toBe("mine");
  await send("DELETE", `${networking}/ipaddresses/10.96.0.2`);
  expect(await createService("a", "10.96.0.2")).toBe("10.96.0.2");
});

test("a reservation without an IPAddress is respected, and an IPAddress without its Service is reused", async () => {
  await api.server.store.create(reservation("10.96.0.2"), utf8('{"owner":"old","metadata":{}}'));
  expect(await createService("a", "10.96.0.2")).toBe(422);
  expect(await parentOf("10.96.0.2")).toBeUndefined();
  await createService("a", "10.96.0.3");
  for (const key of ["/registry/services/specs/default/a", reservation("10.96.0.3")]) await deleteKey(key);
  expect(await createService("b", "10.96.0.3")).toBe("10.96.0.3");
  expect(await parentOf("10.96.0.3")).toBe("b");
});

test("what a stored Service lacks is restored, and meanwhile its address is not allocated again", async () => {
  await createService("a", "10.96.0.2");
  await deleteKey(reservation("10.96.0.2"));
  expect(await createService("b", "10.96.0.2")).toBe(422);
  await restoreAllocations(api.server);
  api.server.world.scope.run("repair", (scope) => repairAllocations(api.server, scope));
  await drain();
  await send("DELETE", `${networking}/ipaddresses/10.96.0.2`);
  expect(await createService("b", "10.96.0.2")).toBe(422);
  await clock.advance(allocationCheckMs);
  await drain();
  expect(await parentOf("10.96.0.2")).toBe("a");
});

test("unused allocations are released at the second pass", async () => {
  await createService("a", "10.96.0.2");
  await deleteKey("/registry/services/specs/default/a");
  const suspects = await releaseUnused(api.server, new Map());
  expect(await createService("b", "10.96.0.2")).toBe(422);
  await releaseUnused(api.server, suspects);
  await drain();
  expect(await parentOf("10.96.0.2")).toBeUndefined();
  expect(await createService("b", "10.96.0.2")).toBe("10.96.0.2");
});
