// Tests WaitForFirstConsumer (node, then volume, then binding), that two pods never get the same volume, and the
// messages shown while a pod waits for a claim.
import {
  localPath,
  resources,
  type Node,
  type ObjectLike,
  type PersistentVolume,
  type PersistentVolumeClaim,
  type Pod,
  type StorageClass,
} from "@keelson/api";
import { createPrng } from "@keelson/base";
import { localPathProvisioner, persistentVolumeBinder } from "@keelson/controllers";
import { createMemoryApi, type MemoryApi } from "@keelson/memory-api";
import type { OwnedScope } from "@keelson/ports";
import {
  createDecisionLog,
  createInformers,
  declareInformers,
  runController,
  type EventRecorder,
} from "@keelson/control";
import { createScope } from "@keelson/process";
import { defaultProfile, SchedulingQueue } from "@keelson/scheduling";
import { createVirtualClock, silentTelemetry, type VirtualClock } from "@keelson/sim";
import { beforeEach, expect, test } from "vitest";
import { ClusterFollower } from "./cluster-follower.ts";
import { createSchedulerMetrics } from "./metrics.ts";
import { SchedulingLoop } from "./scheduling-loop.ts";

const node = (name: string): Node => ({
  apiVersion: "v1",
  kind: "Node",
  metadata: { name, labels: { "kubernetes.io/hostname": name } },
  status: { allocatable: { cpu: "4", memory: "8Gi", pods: "10" }, conditions: [{ type: "Ready", status: "True" }] },
});
const lateClass = (name: string, provisioner: string): StorageClass => ({
  apiVersion: "storage.k8s.io/v1",
  kind: "StorageClass",
  metadata: { name },
  provisioner,
  reclaimPolicy: "Delete",
  volumeBindingMode: "WaitForFirstConsumer",
});
const claim = (name: string, storageClassName: string): PersistentVolumeClaim => ({
  apiVersion: "v1",
  kind: "PersistentVolumeClaim",
  metadata: { name, namespace: "default" },
  spec: { accessModes: ["ReadWriteOnce"], resources: { requests: { storage: "1Gi" } }, storageClassName },
});
const pod = (name: string, ...claims: readonly string[]): Pod => ({
  apiVersion: "v1",
  kind: "Pod",
  metadata: { name, namespace: "default" },
  spec: {
    containers: [{ name: "c" }],
    volumes: claims.map((claimName) => ({ name: claimName, persistentVolumeClaim: { claimName } })),
  },
});
const localVolume = (name: string, host: string): PersistentVolume => ({
  apiVersion: "v1",
  kind: "PersistentVolume",
  metadata: { name },
  spec: {
    accessModes: ["ReadWriteOnce"],
    capacity: { storage: "1Gi" },
    storageClassName: "static",
    local: { path: "/v" },
    nodeAffinity: {
      required: {
        nodeSelectorTerms: [{ matchExpressions: [{ key: "kubernetes.io/hostname", operator: "In", values: [host] }] }],
      },
    },
  },
});

let clock: VirtualClock;
let api: MemoryApi;
let scope: OwnedScope;
let said: string[];
let failures: unknown[];

beforeEach(async () => {
  clock = createVirtualClock(async () => {
    for (let turn = 0; turn < 5; turn++) await new Promise<void>((resolve) => setImmediate(resolve));
  });
  api = createMemoryApi(clock);
  said = [];
  failures = [];
  scope = createScope("scheduler", { clock, onFailure: (_where, error) => failures.push(error) });
  const recorder: EventRecorder = { record: (note) => void said.push(note.message) };
  const informers = createInformers({ client: api, clock, prng: createPrng("i"), logger: silentTelemetry.logger });
  const queue = new SchedulingQueue(new Map(defaultProfile.filters.map((plugin) => [plugin.name, plugin.helpedBy])));
  const wake = (): void => loop.wake();
  const follower = new ClusterFollower({ informers, queue, clock, schedulerNames: ["default-scheduler"], wake });
  informers.of(resources.poddisruptionbudgets);
  const decisions = createDecisionLog();
  const loop: SchedulingLoop = new SchedulingLoop({
    binder: { client: api, clock, events: recorder, authority: undefined },
    clock,
    telemetry: silentTelemetry,
    informers,
    follower,
    queue,
    profiles: [defaultProfile],
    prng: createPrng("s"),
    decisions,
    metrics: createSchedulerMetrics(silentTelemetry.metrics, queue),
  });
  const controllers = [persistentVolumeBinder, localPathProvisioner];
  const views = createInformers({ client: api, clock, prng: createPrng("c"), logger: silentTelemetry.logger });
  for (const spec of controllers) declareInformers(views, spec);
  informers.start(scope);
  views.start(scope);
  await clock.until(() => informers.unsynced().length + views.unsynced().length === 0, 10_000);
  const world = { clock, prng: createPrng("m"), telemetry: silentTelemetry, client: api, informers: views, decisions };
  for (const spec of controllers) runController({ ...world, recorder: { record: () => undefined } }, scope, spec);
  scope.run("loop", () => loop.run(scope));
  for (const name of ["n1", "n2"]) await api.create(resources.nodes, node(name));
});

async function make(...objects: readonly ObjectLike[]): Promise<void> {
  const types = Object.values(resources);
  for (const object of objects) {
    const type = types.find(
      ({ kind, version }) => kind === object.kind && object.apiVersion?.endsWith(version) === true,
    );
    if (type !== undefined) await api.create(type, object);
  }
}

async function nodeOf(name: string): Promise<string | undefined> {
  const found = await api.get(resources.pods, `default/${name}`);
  return found.ok ? found.object.spec?.nodeName : undefined;
}

async function hostOf(claimName: string): Promise<string | undefined> {
  const found = await api.get(resources.persistentvolumeclaims, `default/${claimName}`);
  const volume = await api.get(resources.persistentvolumes, (found.ok && found.object.spec?.volumeName) || "none");
  const terms = volume.ok ? volume.object.spec?.nodeAffinity?.required?.nodeSelectorTerms : undefined;
  return terms?.[0]?.matchExpressions?.[0]?.values?.[0];
}

test("claims that wait for their pod get their volumes on its node, within a moment", async () => {
  await make(lateClass("local", localPath.provisioner), claim("a", "local"), claim("b", "local"), pod("web", "a", "b"));
  await clock.advance(900);
  const at = await nodeOf("web");
  expect(at).toMatch(/^n[12]$/);
  expect([await hostOf("a"), await hostOf("b")]).toEqual([at, at]);
  // Later pods are scheduled to the volume's node.
  await make(pod("second", "a"), pod("third", "a"));
  await clock.advance(900);
  expect([await nodeOf("second"), await nodeOf("third")]).toEqual([at, at]);
  await scope.stop();
  expect([failures, said.filter((text) => !text.startsWith("Successfully"))]).toEqual([[], []]);
});

test("two pods decided on in one turn get one volume each, the third is told that there is none", async () => {
  await make(lateClass("static", "kubernetes.io/no-provisioner"), localVolume("v1", "n1"), localVolume("v2", "n2"));
  await make(claim("a", "static"), claim("b", "static"), claim("c", "static"));
  await clock.advance(1_000);
  await make(pod("a", "a"), pod("b", "b"));
  await clock.advance(900);
  expect(new Set([await nodeOf("a"), await nodeOf("b")])).toEqual(new Set(["n1", "n2"]));
  expect(await hostOf("a")).toBe(await nodeOf("a"));
  await make(pod("c", "c"));
  await clock.advance(900);
  await scope.stop();
  expect(failures).toEqual([]);
  expect(said.at(-1)).toBe(
    "0/2 nodes are available: 2 node(s) didn't find available persistent volumes to bind. preemption: 0/2 nodes are available: 2 Preemption is not helpful for scheduling.",
  );
});

test("a pod goes on as soon as its claim is there and bound", async () => {
  const tail = " preemption: 0/2 nodes are available: 2 Preemption is not helpful for scheduling.";
  await make(pod("web", "data"));
  await clock.advance(100);
  expect(said.at(-1)).toBe(`0/2 nodes are available: persistentvolumeclaim "data" not found.${tail}`);
  await make(claim("data", "none"));
  await clock.advance(5_000);
  expect(said.at(-1)).toBe(`0/2 nodes are available: pod has unbound immediate PersistentVolumeClaims.${tail}`);
  await make({ ...lateClass("none", localPath.provisioner), volumeBindingMode: "Immediate" } as StorageClass);
  await clock.advance(10_000);
  expect(await nodeOf("web")).toBe(await hostOf("data"));
  await scope.stop();
  expect(failures).toEqual([]);
});
