// Proves that a write which follows another through the same API server needs one trip to the store although the cache
// lags, and that no response rests on the earlier write once another server has changed the object.
import { setImmediate as nextTurn } from "node:timers/promises";
import { beforeEach, describe, expect, test } from "vitest";
import { startExchange, type TestAnswer } from "../../../services/apiserver/src/testing/test-server.ts";
import { core, RelayedCluster, type RelayedServer } from "./relayed-cluster.ts";

const maps = `${core}/configmaps`;
const map = `${maps}/m`;

let cluster: RelayedCluster;
let a: RelayedServer;
let b: RelayedServer;

beforeEach(async () => {
  cluster = await RelayedCluster.start();
  ({ a, b } = cluster);
});

/** The response's code, and what server `a` asked of the store for it. */
async function tripsOf(send: () => Promise<TestAnswer>): Promise<[number, ...string[]]> {
  const before = a.calls.length;
  const { code } = await cluster.finish(send());
  return [code, ...a.calls.slice(before)];
}

test("a pod's binding and status need one transaction each before the cache has the pod", async () => {
  const labels = { "topology.kubernetes.io/zone": "z" };
  await a.send("POST", "/api/v1/nodes", { metadata: { name: "n", labels } });
  a.isLagging = true;
  const metadata = { name: "p" };
  await a.send("POST", `${core}/pods`, { metadata, spec: { containers: [{ name: "c", image: "i" }] } });
  const bind = () => a.send("POST", `${core}/pods/p/binding`, { metadata, target: { name: "n" } });
  expect(await tripsOf(bind)).toEqual([201, "transaction"]);
  const start = () => a.send("PATCH", `${core}/pods/p/status`, { status: { phase: "Running" } });
  expect(await tripsOf(start)).toEqual([200, "transaction"]);
  expect(await tripsOf(bind)).toEqual([409, "read"]);
  a.catchUp();
  const pod = await a.read(`${core}/pods/p`);
  expect(pod).toMatchObject({ metadata: { labels }, spec: { nodeName: "n" }, status: { phase: "Running" } });
  expect(pod).toEqual(await b.read(`${core}/pods/p`));
});

describe("after a write that the cache lacks", () => {
  const set = (server: RelayedServer, data: object) => server.send("PATCH", map, { data });
  const storedData = async () => (await b.read(map))["data"];

  beforeEach(async () => {
    a.isLagging = true;
    await a.send("POST", maps, { metadata: { name: "m" }, data: { x: "1" } });
  });

  test("another server's change is kept", async () => {
    await set(b, { y: "2" });
    expect(await tripsOf(() => set(a, { z: "3" }))).toEqual([200, "transaction", "transaction"]);
    expect(await storedData()).toEqual({ x: "1", y: "2", z: "3" });
  });

  test("a patch that only seems to be a no-op is written", async () => {
    await set(b, { x: "2" });
    await set(a, { x: "1" });
    expect(await storedData()).toEqual({ x: "1" });
  });

  test("an update of another server's newer version is no conflict", async () => {
    const newer = (await set(b, { x: "2" })).json();
    expect((await a.send("PUT", map, { ...newer, data: { x: "3" } })).code).toBe(200);
  });

  test.each(["a", "b"] as const)("an object that server %s has deleted is not found", async (name) => {
    await cluster[name].send("DELETE", map);
    expect([(await set(a, { x: "1" })).code, (await set(a, { x: "2" })).code]).toEqual([404, 404]);
  });

  test("a new object with the same name gets nothing of the old one", async () => {
    await b.send("DELETE", map);
    await b.send("POST", maps, { metadata: { name: "m" }, data: { y: "2" } });
    await set(a, { z: "3" });
    expect(await storedData()).toEqual({ y: "2", z: "3" });
  });

  test("a rejected write is no starting point", async () => {
    expect((await a.send("POST", maps, { metadata: { name: "m" }, data: { y: "2" } })).code).toBe(409);
    await set(a, { z: "3" });
    expect(await storedData()).toEqual({ x: "1", z: "3" });
  });

  test("a write whose response was lost is read from the store", async () => {
    a.fault = { kind: "lose-response", key: "configmaps" };
    expect((await cluster.finish(set(a, { y: "2" }))).code).toBe(500);
    expect(await tripsOf(() => set(a, { z: "3" }))).toEqual([200, "read", "transaction"]);
    expect(await storedData()).toEqual({ x: "1", y: "2", z: "3" });
  });

  test("a snapshot from an earlier revision, as after a restore, ends its use", async () => {
    a.server.cache.reset([], 1);
    expect(await tripsOf(() => set(a, { z: "3" }))).toEqual([200, "read", "transaction"]);
  });
});

describe("a fenced write", () => {
  const leases = "/apis/coordination.k8s.io/v1/namespaces/default/leases";
  const changeLease = (server: RelayedServer, spec: object) => server.send("PATCH", `${leases}/l`, { spec });
  const renew = () => changeLease(a, { renewTime: "2026-01-01T00:00:00.000000Z" });

  async function write(): Promise<TestAnswer> {
    const headers = { "keelson-fence": "default/l/0/leader" };
    const exchange = startExchange(a.server, {
      method: "POST",
      path: maps,
      body: { metadata: { name: "m" } },
      headers,
    });
    await exchange.handled;
    return exchange;
  }

  /** Starts the write once the change of the Lease is on its way to the store. */
  async function writeBehind(change: () => Promise<TestAnswer>): Promise<[number, ...string[]]> {
    const turn = nextTurn();
    const changed = change();
    await turn;
    const trips = await tripsOf(write);
    await changed;
    return trips;
  }

  beforeEach(async () => {
    await a.send("POST", leases, { metadata: { name: "l" }, spec: { holderIdentity: "leader" } });
    a.isLagging = true;
  });

  test("needs one transaction after a renewal that the cache lacks", async () => {
    await renew();
    expect(await tripsOf(write)).toEqual([201, "transaction"]);
  });

  test("needs one transaction behind a renewal in flight", async () => {
    expect(await writeBehind(renew)).toEqual([201, "transaction"]);
  });

  test("succeeds if it overtakes the renewal", async () => {
    let trips: unknown;
    a.fault = { kind: "delay", key: "leases", meanwhile: async () => (trips = await tripsOf(write)) };
    await renew();
    expect(trips).toEqual([201, "transaction", "transaction"]);
  });

  test("is refused behind a renewal that comes too late", async () => {
    await changeLease(b, { holderIdentity: "next", leaseTransitions: 1 });
    expect((await writeBehind(renew))[0]).toBe(409);
    expect((await b.send("GET", map)).code).toBe(404);
  });

  test("is refused behind a takeover in flight", async () => {
    const takeOver = () => changeLease(a, { holderIdentity: "next", leaseTransitions: 1 });
    expect((await writeBehind(takeOver))[0]).toBe(409);
    expect((await b.send("GET", map)).code).toBe(404);
  });
});
