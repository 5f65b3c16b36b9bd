// Tests that hollow nodes look like real ones to the API: they register, renew their Leases, run the pods bound to them
// and release deleted ones. Uses the real API server in virtual time.
import type { Lease, Node, Pod } from "@keelson/api";
import { createScope } from "@keelson/process";
import { createFleet } from "@keelson/service-hollow";
import { createVirtualClock, silentTelemetry, type VirtualClock } from "@keelson/sim";
import { beforeAll, expect, it } from "vitest";
import { createTestServer, type TestServer } from "../../services/apiserver/src/testing/test-server.ts";
import { httpTo } from "./http-to-server.ts";

const count = 30;
const pods = "/api/v1/namespaces/default/pods";
const nobody = { ca: undefined, certificate: undefined, key: undefined, token: undefined, namespace: undefined };
let clock: VirtualClock;
let test: TestServer;

beforeAll(async () => {
  clock = createVirtualClock(async () => {
    for (let i = 0; i < 5; i++) await new Promise<void>((resolve) => setImmediate(resolve));
  });
  test = await createTestServer(clock);
  const account = { metadata: { name: "default" } };
  await test.send({ method: "POST", path: "/api/v1/namespaces/default/serviceaccounts", body: account });
  const onFailure = (path: string, error: unknown): never => {
    throw new Error(path, { cause: error });
  };
  const world = {
    clock,
    entropy: { bytes: (length: number) => new Uint8Array(length).fill(1) },
    scope: createScope("fleet", { clock, onFailure }),
    telemetry: silentTelemetry,
    httpClient: httpTo(() => test, clock),
    api: { ...nobody, servers: ["https://api"] },
  };
  const fleet = createFleet(world, {
    kubeconfigFile: "",
    count,
    first: 1,
    clusterCidr: "10.128.0.0/9",
    leaseSeconds: 40,
    podsMax: 110,
  });
  await fleet.start();
  if (!(await clock.until(() => fleet.notReady?.().length === 0, 60_000))) throw new Error("not all nodes registered");
});

async function get<T>(path: string): Promise<T> {
  return (await test.send({ path })).json() as T;
}

async function run(name: string, spec: object): Promise<void> {
  const body = { metadata: { name }, spec: { nodeName: "node-7", containers: [{ name: "c", image: "web" }], ...spec } };
  expect((await test.send({ method: "POST", path: pods, body })).code).toBe(201);
}

it("nodes are ready, each with addresses of its own, and renew their Leases", async () => {
  const { items } = await get<{ items: Node[] }>("/api/v1/nodes");
  expect(items).toHaveLength(count);
  expect(new Set(items.map(({ spec }) => spec?.podCIDR)).size).toBe(count);
  const leases = "/apis/coordination.k8s.io/v1/namespaces/kube-node-lease/leases";
  const renewals = async () => (await get<{ items: Lease[] }>(leases)).items.map(({ spec }) => spec?.renewTime);
  const before = await renewals();
  expect(before).toHaveLength(count);
  await clock.advance(20_000);
  const after = await renewals();
  expect(after.every((time, i) => time !== before[i])).toBe(true);
});

it("a pod runs, with an address of its node, and goes when it is deleted", async () => {
  await run("web", {});
  await clock.advance(1_000);
  const { status } = await get<Pod>(`${pods}/web`);
  expect(status?.phase).toBe("Running");
  expect(status?.podIP).toMatch(/^10\.128\.6\.\d+$/);
  expect(status?.conditions?.find(({ type }) => type === "Ready")?.status).toBe("True");
  await test.send({ method: "DELETE", path: `${pods}/web` });
  await clock.advance(1_000);
  expect((await test.send({ path: `${pods}/web` })).code).toBe(404);
});

it("a pod whose program ends is over", async () => {
  await run("job", {
    restartPolicy: "Never",
    containers: [{ name: "c", image: "i", command: ["sh", "-c", "sleep 5; exit 3"] }],
  });
  await clock.advance(2_000);
  expect((await get<Pod>(`${pods}/job`)).status?.phase).toBe("Running");
  await clock.advance(5_000);
  const { status } = await get<Pod>(`${pods}/job`);
  expect([status?.phase, status?.containerStatuses?.[0]?.state?.terminated?.exitCode]).toEqual(["Failed", 3]);
});

it("a node that was deleted comes back, and one that was given up is ready again", async () => {
  await test.send({ method: "DELETE", path: "/api/v1/nodes/node-3" });
  const patch = { status: { conditions: [{ type: "Ready", status: "Unknown" }] } };
  const headers = { "content-type": "application/strategic-merge-patch+json" };
  await test.send({ method: "PATCH", path: "/api/v1/nodes/node-4/status", body: patch, headers });
  await clock.advance(5_000);
  for (const name of ["node-3", "node-4"]) {
    const { status } = await get<Node>(`/api/v1/nodes/${name}`);
    expect(status?.conditions?.find(({ type }) => type === "Ready")?.status).toBe("True");
  }
});
