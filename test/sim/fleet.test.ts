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

/** The phase, the readiness, and for each container its state and restart count. */
async function summaryOf(name: string): Promise<string> {
  const { status = {} } = await get<Pod>(`${pods}/${name}`);
  const ready = status.conditions?.find(({ type }) => type === "Ready");
  const containers = [...(status.initContainerStatuses ?? []), ...(status.containerStatuses ?? [])].map(
    ({ state, restartCount }) => `${state?.waiting?.reason ?? state?.terminated?.reason ?? "running"}/${restartCount}`,
  );
  return [status.phase, ready?.reason ?? "ready", ...containers].join(" ");
}

/** The pod's summary after each of the pauses. */
async function follow(name: string, seconds: readonly number[]): Promise<readonly string[]> {
  const seen = [];
  for (const pause of seconds) {
    await clock.advance(pause * 1_000);
    seen.push(await summaryOf(name));
  }
  return seen;
}

async function setImage(name: string, image: string): Promise<void> {
  const headers = { "content-type": "application/strategic-merge-patch+json" };
  const body = { spec: { containers: [{ name: "c", image }] } };
  expect((await test.send({ method: "PATCH", path: `${pods}/${name}`, headers, body })).code).toBe(200);
}

const shell = (name: string, script: string): object => ({ name, image: "i", command: ["sh", "-c", script] });

it("a container that exits is restarted at once, and then after 10 s and 20 s", async () => {
  await run("crash", { containers: [shell("c", "sleep 2; exit 1")] });
  expect(await follow("crash", [1, 2, 2, 8, 2, 2, 18, 2])).toEqual([
    "Running ready running/0",
    "Running ready running/1",
    "Running ContainersNotReady CrashLoopBackOff/1",
    "Running ContainersNotReady CrashLoopBackOff/1",
    "Running ready running/2",
    "Running ContainersNotReady CrashLoopBackOff/2",
    "Running ContainersNotReady CrashLoopBackOff/2",
    "Running ready running/3",
  ]);
});

it.each([
  ["exit=1", "Always", "Running ContainersNotReady CrashLoopBackOff/1"],
  ["exit=0", "Always", "Running ContainersNotReady CrashLoopBackOff/1"],
  ["exit=1", "OnFailure", "Running ContainersNotReady CrashLoopBackOff/1"],
  ["exit=0", "OnFailure", "Succeeded PodCompleted Completed/0"],
  ["start-error=no such file", "Always", "Running ContainersNotReady CrashLoopBackOff/1"],
  ["start-error=no such file", "Never", "Failed PodFailed StartError/0"],
])("the annotation %s with the restart policy %s gives: %s", async (behaviour, restartPolicy, wanted) => {
  const metadata = { generateName: "annotated-", annotations: { "hollow.keelson.dev/all": behaviour } };
  const spec = { nodeName: "node-7", restartPolicy, containers: [{ name: "c", image: "web" }] };
  const created = (await test.send({ method: "POST", path: pods, body: { metadata, spec } })).json() as Pod;
  expect(await follow(created.metadata.name ?? "", [1])).toEqual([wanted]);
});

it("a missing image keeps a pod from running until it is corrected, and stops one that ran", async () => {
  await run("typo", { containers: [{ name: "c", image: "web:nope" }] });
  expect(await follow("typo", [0.5, 20])).toEqual([
    "Pending ContainersNotReady ErrImagePull/0",
    "Pending ContainersNotReady ImagePullBackOff/0",
  ]);
  await setImage("typo", "web:1");
  expect(await follow("typo", [1])).toEqual(["Running ready running/0"]);
  await setImage("typo", "web:broken");
  expect(await follow("typo", [20])).toEqual(["Running ContainersNotReady ImagePullBackOff/0"]);
});

it("init containers run in order, and one that fails or has no image holds back the others", async () => {
  await run("slow", { initContainers: [shell("a", "sleep 2"), shell("b", "sleep 2")] });
  expect(await follow("slow", [1, 2, 2])).toEqual([
    "Pending ContainersNotReady running/0 PodInitializing/0 PodInitializing/0",
    "Pending ContainersNotReady Completed/0 running/0 PodInitializing/0",
    "Running ready Completed/0 Completed/0 running/0",
  ]);
  await run("retried", { initContainers: [shell("a", "exit 1")] });
  await run("failed", { initContainers: [shell("a", "exit 1")], restartPolicy: "Never" });
  await run("unpulled", { initContainers: [{ name: "a", image: "no-such" }] });
  await clock.advance(500);
  expect(await Promise.all(["retried", "failed", "unpulled"].map(summaryOf))).toEqual([
    "Pending ContainersNotReady CrashLoopBackOff/1 PodInitializing/0",
    "Failed PodFailed Error/0 PodInitializing/0",
    "Pending ContainersNotReady ErrImagePull/0 PodInitializing/0",
  ]);
});

it("a sidecar does not keep a pod from completing", async () => {
  const initContainers = [{ name: "proxy", image: "proxy", restartPolicy: "Always" }];
  await run("meshed", { restartPolicy: "Never", initContainers, containers: [shell("c", "sleep 2")] });
  expect(await follow("meshed", [1, 2])).toEqual([
    "Running ready running/0 running/0",
    "Succeeded PodCompleted Completed/0 Completed/0",
  ]);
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

it("a running pod reports its resize", async () => {
  const sized = (cpu: string) => ({ resources: { requests: { cpu } } });
  await run("resized", sized("100m"));
  await clock.advance(1_000);
  const pod = await get<Pod>(`${pods}/resized`);
  const body = { ...pod, spec: { ...pod.spec, ...sized("200m") } };
  expect((await test.send({ method: "PUT", path: `${pods}/resized/resize`, body })).code).toBe(200);
  await clock.advance(1_000);
  expect((await get<Pod>(`${pods}/resized`)).status).toMatchObject({ ...sized("200m"), podIP: pod.status?.podIP });
});
