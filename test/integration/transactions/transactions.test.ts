// Proves that an operation on several keys is one revision, that a refused one changes nothing, and that a decision from
// a stale read has no effect.
import { setImmediate as nextTurn } from "node:timers/promises";
import { afterEach, assert, beforeEach, describe, expect, test, vi } from "vitest";
import { restoreAllocations } from "../../../services/apiserver/src/allocation/repair-loop.ts";
import { reconcileDefinitions } from "../../../services/apiserver/src/extensions/definitions.ts";
import { quotaControllerOf } from "../../../services/apiserver/src/quota/run-controller.ts";
import { definitionOf } from "../../../services/apiserver/src/testing/definitions.ts";
import { startExchange, type TestAnswer } from "../../../services/apiserver/src/testing/test-server.ts";
import { core, RelayedCluster, type RelayedServer } from "./relayed-cluster.ts";

const maps = `${core}/configmaps`;
const quotas = `${core}/resourcequotas`;
const services = `${core}/services`;

let cluster: RelayedCluster;
let a: RelayedServer;
let b: RelayedServer;

beforeEach(async () => {
  cluster = await RelayedCluster.start("--service-cluster-ip-range=10.96.0.0/24");
  ({ a, b } = cluster);
});

afterEach(() => assert(a.fault === undefined, "the fault has hit"));

const named = (name: string, labels = {}) => ({ metadata: { name, labels } });
const createQuota = (name: string, hard: object) => b.send("POST", quotas, { ...named(name), spec: { hard } });
const countOf = (answers: readonly TestAnswer[], code: number) => answers.filter((one) => one.code === code).length;

/** The response's code, and the keys of each revision that was made meanwhile. */
async function outcomeOf(request: Promise<TestAnswer>): Promise<[number, string[][]]> {
  const before = cluster.revision;
  return [(await cluster.finish(request)).code, cluster.keysAfter(before)];
}

/** Also waits for the writes that follow the response. */
async function settled(request: Promise<TestAnswer>): Promise<TestAnswer> {
  const answer = await request;
  for (let turn = 0; turn < 5; turn++) await nextTurn();
  return answer;
}

describe("a Service", () => {
  const service = (name: string, nodePorts: readonly number[], clusterIP?: string) => ({
    ...named(name),
    spec: {
      type: "NodePort",
      clusterIP,
      ports: nodePorts.map((nodePort, i) => ({ name: `p${i}`, port: i + 1, nodePort })),
    },
  });
  const port = (number: number) => `ranges/servicenodeports/${number}`;

  test("is created, changed and deleted together with its reservations", async () => {
    const own = "services/specs/default/s";
    const address = ["ranges/serviceips/10.96.0.9", "ipaddresses/10.96.0.9"];
    expect(await outcomeOf(a.send("POST", services, service("s", [30_001], "10.96.0.9")))).toEqual([
      201,
      [[own, ...address, port(30_001)]],
    ]);
    expect(await outcomeOf(a.send("PATCH", `${services}/s`, service("s", [30_002])))).toEqual([
      200,
      [[own, port(30_002), port(30_001)]],
    ]);
    expect(await outcomeOf(a.send("DELETE", `${services}/s`))).toEqual([200, [[own, ...address, port(30_002)]]]);
  });

  test("that is refused reserves nothing, also through a stale cache and under a quota", async () => {
    await createQuota("q", { services: "9" });
    await quotaControllerOf(b.server).pass();
    a.isLagging = true;
    await b.send("POST", services, service("s", [30_001]));
    expect(await outcomeOf(a.send("POST", services, service("s", [30_002])))).toEqual([409, []]);
    expect(await outcomeOf(a.send("POST", services, service("t", [30_002, 30_001])))).toEqual([422, []]);
  });

  test("gets a port that only a stale cache shows as taken", async () => {
    await b.send("POST", services, service("s", [30_001]));
    a.isLagging = true;
    await b.send("DELETE", `${services}/s`);
    expect((await cluster.finish(a.send("POST", services, service("t", [30_001])))).code).toBe(201);
  });

  test("with more ports than a transaction has operations is one revision, and takes no other's port", async () => {
    const large = service(
      "large",
      Array.from({ length: 500 }, (_, i) => 30_000 + i),
    );
    a.fault = { kind: "delay", key: "/large", meanwhile: () => b.send("POST", services, service("s", [30_400])) };
    expect((await a.send("POST", services, large)).code).toBe(422);
    await b.send("DELETE", `${services}/s`);
    const before = cluster.revision;
    await a.send("POST", services, large);
    await a.send("DELETE", `${services}/large`);
    expect(cluster.keysAfter(before).map(({ length }) => length)).toEqual([503, 503]);
  });

  test("with many ports is not admitted again because another Service took another port", async () => {
    const ports = Array.from({ length: 20 }, (_, i) => 30_000 + i);
    const { admission } = a.server;
    const validate = vi.spyOn(admission, "validate");
    a.fault = { kind: "delay", key: "/large", meanwhile: () => b.send("POST", services, service("s", [30_400])) };
    expect((await a.send("POST", services, service("large", ports))).code).toBe(201);
    expect(validate).toHaveBeenCalledOnce();
  });

  test("gets an address of its own among many that are created at once", async () => {
    const answers = await Promise.all(
      Array.from({ length: 120 }, (_, i) => (i % 2 ? a : b).send("POST", services, service(`s${i}`, [0]))),
    );
    expect(countOf(answers, 201)).toBe(120);
    expect(new Set(answers.map((one) => (one.json()["spec"] as { clusterIP: string }).clusterIP)).size).toBe(120);
  });

  test("that is gone is not repaired from a stale cache", async () => {
    await b.send("POST", services, service("s", [30_001], "10.96.0.9"));
    await b.send("DELETE", "/apis/networking.k8s.io/v1/ipaddresses/10.96.0.9");
    a.isLagging = true;
    await b.send("DELETE", `${services}/s`);
    const before = cluster.revision;
    await restoreAllocations(a.server);
    expect(cluster.keysAfter(before)).toEqual([]);
  });
});

describe("a quota", () => {
  test("of one admits one object, although the first write takes five seconds", async () => {
    await createQuota("q", { configmaps: "1" });
    const controller = quotaControllerOf(b.server);
    const meanwhile = async () => {
      for (let second = 0; second < 5; second++) {
        await cluster.clock.advance(1_000);
        await controller.pass();
      }
      await b.send("POST", maps, named("second"));
    };
    a.fault = { kind: "delay", key: "/configmaps/", meanwhile };
    expect((await a.send("POST", maps, named("first"))).code).toBe(403);
    expect((await b.read(maps))["items"]).toHaveLength(1);
  });

  test("is charged with all others in the object's revision, or not at all", async () => {
    await createQuota("large", { configmaps: "9" });
    await createQuota("small", { configmaps: "2" });
    const keys = ["configmaps/default/m", "resourcequotas/default/large", "resourcequotas/default/small"];
    const alone = ["resourcequotas/default/small"];
    expect(await outcomeOf(settled(a.send("POST", maps, named("m"))))).toEqual([201, [keys, alone]]);
    expect(await outcomeOf(a.send("POST", maps, named("m")))).toEqual([409, []]);
    await settled(a.send("POST", maps, named("n")));
    expect(await outcomeOf(a.send("POST", maps, named("o")))).toEqual([403, []]);
  });

  test("lets a hundred writes share three round trips", async () => {
    await createQuota("q", { configmaps: "100" });
    a.roundTrips = 0;
    const answers = await Promise.all(Array.from({ length: 100 }, (_, i) => a.send("POST", maps, named(`m${i}`))));
    expect([countOf(answers, 201), a.roundTrips]).toEqual([100, 3]);
  });

  test("is filled exactly by two servers with repeated names and reordered writes", async () => {
    await createQuota("q", { configmaps: "30" });
    a.isReordering = true;
    const answers = await Promise.all(
      Array.from({ length: 90 }, (_, i) => (i % 3 ? a : b).send("POST", maps, named(`m${i >> 1}`))),
    );
    expect([countOf(answers, 201), countOf(answers, 403) + countOf(answers, 409)]).toEqual([30, 60]);
    expect((await b.read(maps))["items"]).toHaveLength(30);
    expect(await b.read(`${quotas}/q`)).toHaveProperty("status.used.configmaps", "30");
  });

  describe("that shares a revision with another", () => {
    const resumed = async (revision: number) => {
      const watch = startExchange(b.server, { path: `${quotas}?watch=true&resourceVersion=${revision}` });
      await cluster.clock.advance(10);
      watch.disconnect();
      return watch.events().map(({ object }) => object["metadata"]);
    };
    beforeEach(async () => {
      for (const name of ["first", "second"]) await createQuota(name, { configmaps: "9" });
    });

    test("reaches a watch that broke off inside it, with a later resource version", async () => {
      const shared = cluster.revision + 1;
      expect(await resumed(shared - 1)).toEqual([]);
      await settled(a.send("POST", maps, named("m")));
      expect(await resumed(shared)).toMatchObject([{ name: "second", resourceVersion: `${shared + 1}` }]);
      expect(await resumed(shared + 1)).toEqual([]);
    });

    test("is repeated to that watch while its own write has not arrived", async () => {
      const shared = cluster.revision + 1;
      const seen = Promise.withResolvers<unknown>();
      const delayed = {
        kind: "delay",
        key: "/second",
        meanwhile: async () => seen.resolve(await resumed(shared)),
      } as const;
      a.fault = { kind: "delay", key: "/configmaps/", meanwhile: async () => void (a.fault = delayed) };
      await a.send("POST", maps, named("m"));
      expect(await seen.promise).toMatchObject([{ name: "second", resourceVersion: `${shared}` }]);
    });
  });
});

describe("an eviction", () => {
  const pod = `${core}/pods/p`;
  const budgets = "/apis/policy/v1/namespaces/default/poddisruptionbudgets";
  const evict = (more = {}) => a.send("POST", `${pod}/eviction`, { ...named("p"), ...more });
  const setReady = (status: string) =>
    b.send("PATCH", `${pod}/status`, { status: { phase: "Running", conditions: [{ type: "Ready", status }] } });
  const createBudget = async (disruptionsAllowed: number) => {
    await b.send("POST", budgets, { ...named("b"), spec: { minAvailable: 1, selector: {} } });
    const status = { observedGeneration: 1, disruptionsAllowed, desiredHealthy: 1, currentHealthy: 1, expectedPods: 2 };
    await b.send("PATCH", `${budgets}/b/status`, { status });
  };

  beforeEach(async () => {
    await b.send("POST", `${core}/pods`, {
      ...named("p"),
      spec: { nodeName: "n", containers: [{ name: "c", image: "i" }] },
    });
    await setReady("True");
  });

  test("is one revision with its charge, and none if it is refused or repeated", async () => {
    await createBudget(1);
    expect(await outcomeOf(evict({ deleteOptions: { preconditions: { uid: "other" } } }))).toEqual([409, []]);
    expect(await outcomeOf(evict())).toEqual([201, [["pods/default/p", "poddisruptionbudgets/default/b"]]]);
    expect(await outcomeOf(evict())).toEqual([201, []]);
    expect(await b.read(`${budgets}/b`)).toHaveProperty("status.disruptionsAllowed", 0);
  });

  test("is refused if the pod turns ready before the write", async () => {
    await createBudget(0);
    await setReady("False");
    a.fault = { kind: "delay", key: "/pods/", meanwhile: () => setReady("True") };
    expect((await evict()).code).toBe(429);
    expect(await b.read(pod)).not.toHaveProperty("metadata.deletionTimestamp");
  });

  test("is refused by a budget that is created before the write", async () => {
    a.fault = { kind: "delay", key: "/pods/", meanwhile: () => createBudget(0) };
    expect((await evict()).code).toBe(429);
  });
});

describe("a CRD", () => {
  const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
  const widgets = "/apis/example.com/v1/namespaces/default/widgets";
  const widget = (name: string) => ({ apiVersion: "example.com/v1", kind: "Widget", ...named(name) });
  const install = async () => {
    await b.send("POST", definitions, definitionOf("widgets", [{}]));
    await reconcileDefinitions(b.server);
    for (const name of ["v", "w"]) await b.send("POST", widgets, widget(name));
  };

  test("that is installed again keeps its objects when a paused server continues the old clean-up", async () => {
    await install();
    await b.send("DELETE", `${definitions}/widgets.example.com`);
    const meanwhile = async () => {
      a.isLagging = true;
      await reconcileDefinitions(b.server);
      await install();
    };
    a.fault = { kind: "delay", key: "/widgets/", meanwhile };
    await cluster.finish(reconcileDefinitions(a.server));
    expect((await b.read(widgets))["items"]).toHaveLength(2);
  });

  test("that is terminating or gone gets no object through a stale server", async () => {
    await install();
    a.isLagging = true;
    await b.send("DELETE", `${definitions}/widgets.example.com`);
    expect(await outcomeOf(a.send("POST", widgets, widget("late")))).toEqual([403, []]);
    await reconcileDefinitions(b.server);
    expect(await outcomeOf(a.send("POST", widgets, widget("late")))).toEqual([404, []]);
  });

  test("does not get a name that another got a moment ago", async () => {
    for (const plural of ["widgets", "gadgets"])
      await b.send("POST", definitions, definitionOf(plural, [{}], { names: { plural, kind: "Widget" } }));
    a.isLagging = true;
    await cluster.finish(reconcileDefinitions(a.server));
    expect(await b.read(`${definitions}/widgets.example.com`)).toHaveProperty("status.acceptedNames.kind", "Widget");
    expect(await b.read(`${definitions}/gadgets.example.com`)).toHaveProperty("status.acceptedNames.kind", "");
  });
});

test("a slow create survives a change of its namespace, but not its deletion", async () => {
  const namespace = "/api/v1/namespaces/n";
  await b.send("POST", "/api/v1/namespaces", named("n"));
  a.fault = { kind: "delay", key: "/configmaps/", meanwhile: () => b.send("PATCH", namespace, named("n", { x: "y" })) };
  expect((await a.send("POST", `${namespace}/configmaps`, named("first"))).code).toBe(201);
  a.fault = { kind: "delay", key: "/configmaps/", meanwhile: () => b.send("DELETE", namespace) };
  expect(await outcomeOf(a.send("POST", `${namespace}/configmaps`, named("second")))).toEqual([
    403,
    [["namespaces/n"]],
  ]);
});

describe("deletecollection", () => {
  test("leaves objects that were relabelled or replaced since its list", async () => {
    for (const name of ["changed", "relabelled", "replaced"]) await b.send("POST", maps, named(name, { old: "" }));
    const meanwhile = async () => {
      await b.send("PATCH", `${maps}/changed`, { data: { by: "b" } });
      await b.send("PATCH", `${maps}/relabelled`, named("relabelled", { old: null }));
      await b.send("DELETE", `${maps}/replaced`);
      await b.send("POST", maps, named("replaced", { old: "" }));
    };
    a.fault = { kind: "delay", key: "/configmaps/", meanwhile };
    expect((await a.send("DELETE", `${maps}?labelSelector=old`)).json()["items"]).toMatchObject([named("changed")]);
    expect((await b.read(maps))["items"]).toHaveLength(2);
  });

  test("does not end as a refusal once it has deleted an object", async () => {
    const { uid } = (await b.send("POST", maps, named("first"))).json()["metadata"] as { uid: string };
    await b.send("POST", maps, named("second"));
    const request = () => a.send("DELETE", maps, { preconditions: { uid } });
    expect(await outcomeOf(request())).toEqual([500, [["configmaps/default/first"]]]);
    expect(await outcomeOf(request())).toEqual([409, []]);
  });
});
