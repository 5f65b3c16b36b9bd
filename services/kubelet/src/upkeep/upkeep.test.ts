// Tests image garbage collection, node-pressure eviction, log rotation and the cleanup of pod cgroups.
import type { Pod } from "@keelson/api";
import { utf8 } from "@keelson/base";
import {
  parseThresholds,
  statsSummary,
  type RuntimeContainer,
  type RuntimePod,
  type UsageReport,
  type Verdict,
} from "@keelson/pods";
import { createScope } from "@keelson/process";
import { createMemoryMachine, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { criv1 } from "@keelson/wire/external";
import { expect, test } from "vitest";
import { ImageCollector, imagesInUse } from "./image-collector.ts";
import { rotateLogs } from "./log-rotation.ts";
import { NodePressure } from "./node-pressure.ts";
import { removePodCgroups } from "./pod-cgroups.ts";

const { logger } = silentTelemetry;
const clock = () => createVirtualClock(() => new Promise((resolve) => setImmediate(resolve)));

function reportWith(availableBytes: number): UsageReport {
  const disk = { capacityBytes: 100, availableBytes, inodes: 0, inodesFree: 0 };
  const usage = { atMs: 0, cpuNanoseconds: 0, nanoCores: 0, workingSetBytes: 0, rssBytes: 0 };
  return {
    node: { ...usage, name: "n", startedMs: 0, availableBytes: 1, disk, images: { ...disk, usedBytes: 0 } },
    containers: [],
  };
}

test("unused images are removed until enough space is free, except the sandbox image and one that is stuck", async () => {
  const time = clock();
  const scope = createScope("test", { clock: time, onFailure: () => undefined });
  const image = (name: string): criv1.Image =>
    criv1.Image.decode(criv1.Image.encode({ id: name, repoTags: [`${name}:1`], size: 10 }));
  const images = new Map(["pause", "used", "docker", "stuck", "old", "new"].map((name) => [name, image(name)]));
  const collector = new ImageCollector({
    runtime: {
      images: () => Promise.resolve([...images.values()]),
      removeImage: (id) =>
        id === "stuck" ? Promise.reject(new Error("busy")) : Promise.resolve(void images.delete(id)),
      sandboxImage: () => Promise.resolve("pause:1"),
    },
    meter: { measure: () => Promise.resolve(reportWith(50)) },
    clock: time,
    logger,
    high: 0.85,
    low: 0.75,
    inUse: () => Promise.resolve(new Set(["used:1", "docker://docker"])),
  });
  scope.run("collect", (own) => collector.follow(own));
  await time.advance(60_000);
  expect([...images.keys()]).toEqual(["pause", "used", "docker", "stuck", "old", "new"]);
  expect(await collector.free()).toBe(false);
  await time.advance(600_000);
  expect(await collector.free()).toBe(true);
  expect([...images.keys()]).toEqual(["pause", "used", "docker", "stuck"]);
  await scope.stop();
});

test("an image goes at its maximum age although the disk has room, unless it is a volume", async () => {
  const time = clock();
  const scope = createScope("test", { clock: time, onFailure: () => undefined });
  const ids = new Set(["mounted", "awaited", "unused"]);
  const runtime = {
    images: () => Promise.resolve([...ids].map((id) => criv1.Image.decode(criv1.Image.encode({ id, size: 1 })))),
    removeImage: (id: string) => Promise.resolve(void ids.delete(id)),
    sandboxImage: () => Promise.resolve(""),
    imageRef: (name: string) => (name === "model" ? Promise.resolve("awaited") : Promise.reject(new Error("invalid"))),
  };
  const volumes = ["BAD", "model"].map((reference) => ({ name: reference, image: { reference } }));
  const pods: Pod[] = [{ metadata: {}, spec: { containers: [], volumes } }];
  const containers = [{ image: "", imageId: "", mountedImages: ["mounted"] } as unknown as RuntimeContainer];
  const collector = new ImageCollector({
    runtime,
    meter: { measure: () => Promise.resolve(reportWith(50)) },
    clock: time,
    logger,
    high: 0.85,
    low: 0.75,
    unusedMaxMs: 3_600_000,
    inUse: () => imagesInUse(runtime, { pods, containers }),
  });
  scope.run("collect", (own) => collector.follow(own));
  await time.advance(3_500_000);
  expect(ids.size).toBe(3);
  await time.advance(600_000);
  expect([...ids]).toEqual(["mounted", "awaited"]);
  await scope.stop();
});

test("a soft threshold evicts after an unbroken grace period and lets the pod stop, and a hard one waits for neither", async () => {
  const time = clock();
  const scope = createScope("test", { clock: time, onFailure: () => undefined });
  const graces: unknown[] = [];
  let available = 0;
  const pressure = new NodePressure({
    evictions: silentTelemetry.metrics.counter("", ""),
    meter: { measure: () => Promise.resolve(reportWith(available)) },
    clock: time,
    logger,
    thresholds: { "nodefs.available": { share: 0.1 } },
    soft: {
      thresholds: { "nodefs.available": { share: 0.3 } },
      gracePeriodsMs: { "nodefs.available": 60_000 },
      podGraceSecondsMax: 45,
    },
    transitionPeriodMs: 0,
    pods: () => [{ metadata: { uid: "a" }, spec: { containers: [], terminationGracePeriodSeconds: 600 } }],
    evict: (_, { graceSeconds }) => void graces.push(graceSeconds),
    pidCount: () => Promise.resolve(0),
    freeImages: () => Promise.resolve(false),
    onChange: () => undefined,
  });
  scope.run("pressure", (own) => pressure.follow(own));
  const after = async (seconds: number, availableBytes: number): Promise<unknown> => {
    available = availableBytes;
    await time.advance(seconds * 1_000);
    return [pressure.now.disk, graces];
  };
  expect(await after(50, 20)).toEqual([true, []]);
  expect(await after(10, 50)).toEqual([false, []]);
  expect(await after(50, 20)).toEqual([true, []]);
  expect(await after(40, 20)).toEqual([true, [45]]);
  expect(await after(10, 5)).toEqual([true, [45, 1]]);
  await scope.stop();
});

test("a full disk costs images first, then one pod a round, and the node says so", async () => {
  const time = clock();
  const scope = createScope("test", { clock: time, onFailure: () => undefined });
  const pods = ["a", "b"].map((name): Pod => ({ metadata: { name, uid: name }, spec: { containers: [] } }));
  const verdicts: string[] = [];
  let images = 1;
  let available = 50;
  let changes = 0;
  const parsed = parseThresholds(["nodefs.available<10%"]);
  const pressure = new NodePressure({
    evictions: silentTelemetry.metrics.counter("", ""),
    meter: { measure: () => Promise.resolve(reportWith(available)) },
    clock: time,
    logger,
    thresholds: parsed.ok ? parsed.thresholds : {},
    transitionPeriodMs: 90_000,
    pods: () => pods.filter(({ metadata }) => !verdicts.includes(metadata?.name ?? "")),
    evict: ({ metadata }, { reason }: Verdict) => void (reason === "Evicted" && verdicts.push(metadata?.name ?? "")),
    pidCount: () => Promise.resolve(0),
    freeImages: () => Promise.resolve(images-- > 0),
    onChange: () => void changes++,
  });
  scope.run("pressure", (own) => pressure.follow(own));
  await time.advance(60_000);
  expect([verdicts, pressure.now]).toEqual([[], { memory: false, disk: false, pids: false }]);
  available = 5;
  await time.advance(10_000);
  expect([verdicts.length, pressure.now.disk]).toEqual([0, true]);
  await time.advance(10_000);
  expect(verdicts).toHaveLength(1);
  available = 50;
  await time.advance(60_000);
  expect([verdicts.length, pressure.now.disk]).toEqual([1, true]);
  await time.advance(40_000);
  expect([changes, pressure.now.disk]).toEqual([2, false]);
  await scope.stop();
});

test("for lack of process IDs, pods go by priority and then by their processes, and no image does", async () => {
  const time = clock();
  const scope = createScope("test", { clock: time, onFailure: () => undefined });
  const pod = (name: string, priority: number): Pod => ({
    metadata: { name, uid: name },
    spec: { containers: [], priority },
  });
  const pods = [pod("critical", 2_000_000_000), pod("important", 10), pod("small", 0), pod("large", 0)];
  const running = new Map(Object.entries({ critical: 9_300, important: 500, small: 10, large: 100 }));
  const messages = new Map<string, string>();
  const { node } = reportWith(50);
  const pids = () => ({ max: 10_000, used: running.values().reduce((sum, count) => sum + count) });
  const parsed = parseThresholds(["pid.available<10%"]);
  const pressure = new NodePressure({
    evictions: silentTelemetry.metrics.counter("", ""),
    meter: { measure: () => Promise.resolve({ node: { ...node, pids: pids() }, containers: [] }) },
    clock: time,
    logger,
    thresholds: parsed.ok ? parsed.thresholds : {},
    transitionPeriodMs: 30_000,
    pods: () => pods.filter(({ metadata }) => running.has(metadata.name ?? "")),
    evict: ({ metadata: { name = "" } }, { message }) => {
      messages.set(name, message);
      running.delete(name);
    },
    pidCount: ({ metadata }) => Promise.resolve(running.get(metadata.name ?? "") ?? 0),
    freeImages: () => Promise.resolve(true),
    onChange: () => undefined,
  });
  scope.run("pressure", (own) => pressure.follow(own));
  await time.advance(60_000);
  expect([...messages.keys()]).toEqual(["large", "small", "important"]);
  expect(messages.get("large")).toBe("The node was low on resource: pids. Threshold quantity: 1k, available: 90. ");
  expect(pressure.now).toEqual({ memory: false, disk: false, pids: true });
  running.set("critical", 100);
  await time.advance(50_000);
  expect(pressure.now.pids).toBe(false);
  await scope.stop();
});

test("a log that grew too large is rotated, the oldest files are deleted, and a removed log is reopened", async () => {
  const time = clock();
  const scope = createScope("test", { clock: time, onFailure: () => undefined });
  const { files } = createMemoryMachine();
  const folder = "/var/d_p_u/c";
  for (const path of ["/var/d_p_u", folder]) await files.makeDirectory(path, 0o755);
  const fill = () => files.write(`${folder}/0.log`, utf8("x".repeat(200)), 0o640);
  await fill();
  // Rotated before the clock was set back.
  await files.write(`${folder}/0.log.20991231-235959`, utf8("x"), 0o640);
  const pod = {
    uid: "u",
    namespace: "d",
    name: "p",
    sandboxes: [],
    containers: [{ id: "c1", name: "c", attempt: 0, phase: "running" }],
  } as unknown as RuntimePod;
  let reopened = 0;
  const runtime = {
    reopenLog: () => {
      reopened++;
      return fill();
    },
  };
  const options = { runtime, files, clock: time, logger, logRoot: "/var", sizeBytesMax: 100, filesMax: 3 };
  scope.run("rotate", (own) => rotateLogs({ ...options, pods: () => [pod] }, own));
  await time.advance(60_000);
  expect(reopened).toBeGreaterThan(3);
  const names = await files.list(folder);
  expect(names).toHaveLength(3);
  expect(names[0]).toBe("0.log");
  expect(names[2]).toBe(`0.log.21000101-00000${reopened - 1}`);
  await files.remove("/var/d_p_u");
  await time.advance(10_000);
  expect(await files.list(folder)).toEqual(["0.log"]);
  await scope.stop();
});

test("cgroups of deleted pods are removed in each hierarchy, and one in use is retried", async () => {
  const time = clock();
  const scope = createScope("test", { clock: time, onFailure: () => undefined });
  const { files } = createMemoryMachine();
  const make = async (path: string): Promise<void> => {
    const names = path.split("/").slice(1);
    for (let depth = 1; depth <= names.length; depth++) {
      const parent = `/${names.slice(0, depth).join("/")}`;
      if ((await files.look(parent)) === undefined) await files.makeDirectory(parent, 0o755);
    }
  };
  const besteffort = "/sys/fs/cgroup/memory/node/kubepods/besteffort";
  const guaranteed = "/sys/fs/cgroup/cpu/node/kubepods";
  for (const path of [
    `${besteffort}/podgone`,
    `${besteffort}/podhere`,
    `${besteffort}/podbusy`,
    `${guaranteed}/podgone`,
  ])
    await make(path);
  const busy = new Set([`${besteffort}/podbusy`]);
  const programs = {
    run: async (command: string, paths: readonly string[]) => {
      expect(command).toBe("rmdir");
      for (const path of paths) if (!busy.has(path)) await files.remove(path);
      return { code: busy.size, stdout: "", stderr: "" };
    },
  };
  const options = { files, programs, root: "/node", isKnown: (uid: string) => uid === "here" };
  scope.run("cgroups", (own) => removePodCgroups(options, own));
  await time.advance(0);
  expect([await files.list(besteffort), await files.list(guaranteed)]).toEqual([["podbusy", "podhere"], []]);
  busy.clear();
  await time.advance(60_000);
  expect(await files.list(besteffort)).toEqual(["podhere"]);
  await scope.stop();
});

test("FreeDiskSpaceFailed says that removing images was not enough", async () => {
  const time = clock();
  const scope = createScope("test", { clock: time, onFailure: () => undefined });
  const warnings: string[] = [];
  const { node } = reportWith(0);
  let availableBytes = 2 ** 32;
  const collector = new ImageCollector({
    runtime: {
      images: () => Promise.resolve([]),
      removeImage: () => Promise.resolve(),
      sandboxImage: () => Promise.resolve(""),
    },
    meter: {
      measure: () =>
        Promise.resolve({
          containers: [],
          node: { ...node, images: { ...node.images, capacityBytes: 10 * 2 ** 30, availableBytes } },
        }),
    },
    clock: time,
    logger,
    high: 0.85,
    low: 0.8,
    inUse: () => Promise.resolve(new Set()),
    warn: (reason, message) => void warnings.push(`${reason}: ${message}`),
  });
  scope.run("collect", (own) => collector.follow(own));
  await time.advance(1_000);
  availableBytes = 2 ** 29;
  await time.advance(300_000);
  expect(warnings).toEqual([
    expect.stringMatching(/^FreeDiskSpaceFailed: Insufficient .* \(95% of 10\.0 GiB used\).*\(freed 0 bytes\)/),
  ]);
  await scope.stop();
});

test("a full file system of writable layers evicts a pod, and costs no images", async () => {
  const time = clock();
  const scope = createScope("test", { clock: time, onFailure: () => undefined });
  const { node } = reportWith(50);
  const report = { containers: [], node: { ...node, layers: { ...node.images, availableBytes: 5 } } };
  const steps: unknown[] = [];
  const pressure = new NodePressure({
    evictions: { ...silentTelemetry.metrics.counter("", ""), add: (_, labels) => void steps.push(labels) },
    meter: { measure: () => Promise.resolve(report) },
    clock: time,
    logger,
    thresholds: { "nodefs.available": { share: 0.1 }, "imagefs.available": { share: 0.15 } },
    transitionPeriodMs: 0,
    pods: () => [{ metadata: { uid: "a" }, spec: { containers: [] } }],
    evict: () => undefined,
    pidCount: () => Promise.resolve(0),
    freeImages: () => Promise.resolve(steps.push("images") > 0),
    onChange: () => undefined,
  });
  scope.run("pressure", (own) => pressure.follow(own));
  await time.advance(10_000);
  expect([pressure.now.disk, steps]).toEqual([true, [{ eviction_signal: "containerfs.available" }]]);
  expect(statsSummary(report).node).toMatchObject({
    runtime: { imageFs: { availableBytes: 50 }, containerFs: { availableBytes: 5 } },
  });
  await scope.stop();
});
