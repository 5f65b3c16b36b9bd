// Proves that a node erases or keeps the data of its deleted volumes, gives kept data back to the restored volume and
// to no other, gives it up with the history or the disk's space, and never touches anything outside its directory.
import { hasKeptData, localPath, resources, restoredVolume, type Node, type PersistentVolume } from "@keelson/api";
import { AppError, assert, createPrng, must, utf8 } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import { createMemoryApi } from "@keelson/memory-api";
import type { UsageReport } from "@keelson/pods";
import type { FileTree, OwnedScope } from "@keelson/ports";
import { createScope } from "@keelson/process";
import { createMemoryMachine, createVirtualClock, silentTelemetry } from "@keelson/sim";
import { expect, onTestFinished, test } from "vitest";
import { keptVolumesMax } from "../limits.ts";
import { makeDirectories } from "./directories.ts";
import { LocalVolumes } from "./local-volumes.ts";

const directory = "/var/lib/kubelet/local-volumes";
const volumes = resources.persistentvolumes;
const minuteMs = 60_000;

type VolumeOptions = {
  readonly path?: string;
  readonly node?: string;
  readonly policy?: string;
  readonly isKept?: boolean;
  /** Older volumes are of type `hostPath`. */
  readonly type?: "local" | "hostPath";
};

/** A node with its API server and disk. The disk has 100 bytes, and each file named `data` takes 10. */
class TestNode {
  readonly clock = createVirtualClock(() => new Promise<void>((resolve) => setImmediate(resolve)));
  readonly api = createMemoryApi(this.clock);
  readonly files = createMemoryMachine().files;
  /** Revisions below it are compacted. */
  historyStart = 0;
  otherBytes = 0;
  wallOffsetMs = 0;
  /** Changes of the disk and the API that succeed before the power fails. */
  stepsLeft = Number.POSITIVE_INFINITY;
  readonly #failures: unknown[] = [];
  #running: { readonly scope: OwnedScope; readonly volumes: LocalVolumes } | undefined;

  static async create(): Promise<TestNode> {
    const node = new TestNode();
    await node.api.create(resources.nodes, {
      metadata: { name: "n1", annotations: { [localPath.directoryAnnotation]: directory } },
    });
    await node.start();
    onTestFinished(() => node.stop());
    return node;
  }

  get collector(): LocalVolumes["collector"] {
    return must(this.#running, "the kubelet runs").volumes.collector;
  }

  async start(): Promise<void> {
    const { clock } = this;
    let node = await this.node();
    const scope = createScope("test", { clock, onFailure: (_, error) => this.#failures.push(error) });
    const running = new LocalVolumes({
      client: this.#client((written) => (node = written)),
      clock: { ...clock, monoMs: () => clock.monoMs(), wallMs: () => clock.wallMs() + this.wallOffsetMs },
      files: this.#files(),
      disk: { syncDirectory: () => this.#step(() => Promise.resolve()) },
      logger: silentTelemetry.logger,
      randomness: createPrng("v"),
      nodeName: "n1",
      node: () => node,
      directory,
      thresholds: { "nodefs.available": { share: 0.1 } },
      diskUsageMax: 0.85,
    });
    scope.run("volumes", (own) => running.follow(own));
    this.#running = { scope, volumes: running };
  }

  async stop(): Promise<void> {
    await this.#running?.scope.stop();
    this.#running = undefined;
    if (this.#failures.length > 0) throw new AggregateError(this.#failures, "the kubelet failed");
  }

  async node(): Promise<Node | undefined> {
    const read = await this.api.get(resources.nodes, "n1");
    return read.ok ? read.object : undefined;
  }

  async add(name: string, options: VolumeOptions = {}): Promise<PersistentVolume> {
    const { path = `${directory}/${name}`, node = "n1", policy = "Delete", isKept = true, type = "local" } = options;
    await makeDirectories(this.files, path);
    await this.files.write(`${path}/data`, utf8(name), 0o600);
    const annotations = isKept ? { [localPath.keepAnnotation]: "true" } : {};
    return this.#create({
      metadata: { name, labels: { [localPath.nodeLabel]: node }, annotations },
      spec: { [type]: { path }, persistentVolumeReclaimPolicy: policy },
    });
  }

  async remove(...names: readonly string[]): Promise<void> {
    for (const name of names) await this.api.delete(volumes, name);
    await this.clock.advance(2_000);
  }

  async restore(volume: PersistentVolume): Promise<void> {
    await this.#create(restoredVolume(volume, "new-claim"));
    await this.clock.advance(2_000);
  }

  async volumeNames(): Promise<readonly (string | undefined)[]> {
    const listed = await this.api.list(volumes);
    return listed.ok ? listed.object.items.map(({ metadata }) => metadata.name) : [];
  }

  /** The directories with a volume's data, without the revision in their names. */
  async stored(under = directory): Promise<readonly string[]> {
    const found: string[] = [];
    for (const name of await this.files.list(under))
      if (name === "data") found.push(under.slice(directory.length + 1).replace(/\d+_/, ""));
      else found.push(...(await this.stored(`${under}/${name}`)));
    return found.sort();
  }

  /** With the finalizer, as the provisioner adds it. */
  async #create(volume: PersistentVolume): Promise<PersistentVolume> {
    const object = { ...volume, metadata: { ...volume.metadata, finalizers: [localPath.finalizer] } };
    assert((await this.api.create(volumes, object)).ok, "the volume is created");
    return object;
  }

  #step<T>(change: () => Promise<T>): Promise<T> {
    return this.stepsLeft-- > 0 ? change() : Promise.reject(new AppError("files.failed", "no power"));
  }

  #files(): FileTree {
    const { files } = this;
    return {
      ...files,
      rename: (from, to) => this.#step(() => files.rename(from, to)),
      makeDirectory: (path, mode) => this.#step(() => files.makeDirectory(path, mode)),
      remove: (path) => this.#step(() => files.remove(path)),
      space: async () => {
        const availableBytes = 100 - this.otherBytes - 10 * (await this.stored()).length;
        return { capacityBytes: 100, availableBytes, inodes: 0, inodesFree: 0 };
      },
    };
  }

  #client(onNode: (node: Node | undefined) => void): ApiClient {
    const { api } = this;
    const compacted = { ok: false, status: { code: 410, reason: "Expired", message: "too old" } } as const;
    const own: Partial<ApiClient> = {
      list: (type, options) =>
        options?.resourceVersionMatch === "Exact" && Number(options.resourceVersion) < this.historyStart
          ? Promise.resolve(compacted)
          : api.list(type, options),
      update: (type, object) => this.#step(() => api.update(type, object)),
      patch: (type, key, patch, options) =>
        this.#step(() => api.patch(type, key, patch, options)).finally(async () => onNode(await this.node())),
      get: (type, key) => api.get(type, key),
      watch: (type, options) => api.watch(type, options),
    };
    return { ...api, ...own };
  }
}

test("data that is not to be kept goes with its volume, and nothing else does", async () => {
  const node = await TestNode.create();
  await node.add("gone", { isKept: false });
  await node.add("retained", { policy: "Retain" });
  await node.add("foreign", { path: "/etc/foreign" });
  await node.add("other", { node: "n2" });
  await node.add("kept");
  await node.remove("kept");
  await node.add("hidden", { path: `${directory}/.deleted`, isKept: false });
  await node.remove("gone", "retained", "foreign", "other", "hidden");
  expect(await node.stored()).toEqual([".deleted", ".deleted/kept", "other", "retained"]);
  expect(await node.files.list("/etc/foreign")).toEqual(["data"]);
  expect(await node.volumeNames()).toEqual(["other"]);
});

test("a volume that is deleted while bound has its data until its claim is gone", async () => {
  const node = await TestNode.create();
  await node.add("a", { isKept: false });
  const enter = (phase: string) =>
    node.api.patch(volumes, "a", { status: { phase } }, { type: "merge", subresource: "status" });
  await enter("Bound");
  await node.remove("a");
  expect(await node.stored()).toEqual(["a"]);
  await enter("Released");
  await node.clock.advance(2_000);
  expect(await node.stored()).toEqual([]);
});

test.for(["local", "hostPath"] as const)(
  "a restored %s volume gets its data back, again and again, and a new volume at its path does not",
  async (type) => {
    const node = await TestNode.create();
    const volume = await node.add("a", { type });
    for (let round = 0; round < 2; round++) {
      await node.remove("a");
      expect(await node.volumeNames()).toEqual([]);
      expect(hasKeptData(volume, await node.node())).toBe(true);
      await node.restore({ ...volume, metadata: { ...volume.metadata, name: `stranger-${round}` } });
      expect(await node.stored()).toEqual([".deleted/a"]);
      await node.remove(`stranger-${round}`);
      await node.restore(volume);
      expect(await node.stored()).toEqual(["a"]);
      expect(hasKeptData(volume, await node.node())).toBe(false);
    }
  },
);

test("kept data never replaces a directory that exists", async () => {
  const node = await TestNode.create();
  await node.add("a");
  await node.remove("a");
  await node.add("a");
  await node.clock.advance(minuteMs);
  expect(await node.stored()).toEqual([".deleted/a", "a"]);
  expect(node.api.served.get("get persistentvolumes")).toBe(2);
});

test("kept data lasts as long as the history of its deletion, whatever the clock or a failing API server say", async () => {
  const node = await TestNode.create();
  const [a, b] = [await node.add("a"), await node.add("b")];
  await node.remove("a");
  const between = node.api.revision;
  await node.remove("b");
  await node.stop();
  node.wallOffsetMs = 365 * 24 * 60 * minuteMs;
  await node.start();
  await node.clock.advance(minuteMs);
  node.api.fault = () => ({ code: 504, reason: "Timeout", message: "too large a revision" });
  await node.clock.advance(minuteMs);
  expect(await node.stored()).toEqual([".deleted/a", ".deleted/b"]);
  node.api.fault = undefined;
  node.historyStart = between;
  await node.clock.advance(minuteMs);
  expect(await node.stored()).toEqual([".deleted/b"]);
  expect([hasKeptData(a, await node.node()), hasKeptData(b, await node.node())]).toEqual([false, true]);
});

test("a volume that was restored while the kubelet was down gets its data, though the history has moved on", async () => {
  const node = await TestNode.create();
  const volume = await node.add("a");
  await node.remove("a");
  await node.stop();
  await node.restore(volume);
  node.historyStart = node.api.revision;
  await node.start();
  await node.clock.advance(minuteMs);
  expect(await node.stored()).toEqual(["a"]);
});

test("a Node that is registered again reports its kept data again", async () => {
  const node = await TestNode.create();
  const volume = await node.add("a");
  await node.remove("a");
  await node.stop();
  await node.api.patch(
    resources.nodes,
    "n1",
    { metadata: { annotations: { [localPath.keptAnnotation]: null } } },
    { type: "merge" },
  );
  await node.start();
  await node.clock.advance(2_000);
  expect(hasKeptData(volume, await node.node())).toBe(true);
});

test("a short disk loses the oldest kept data, no more than needed, before anybody measures it", async () => {
  const node = await TestNode.create();
  for (const name of ["a", "b", "c", "live"]) await node.add(name);
  for (const name of ["b", "c", "a"]) await node.remove(name);
  const measured: (readonly string[])[] = [];
  const meter = node.collector.reclaimingBefore({
    measure: async () => {
      measured.push(await node.stored());
      return {} as UsageReport;
    },
  });
  // The API server is not needed for it.
  node.api.fault = () => new AppError("api.unreachable", "down");
  for (const otherBytes of [44, 60, 95]) {
    node.otherBytes = otherBytes;
    await Promise.all([meter.measure(), node.clock.advance(10_000)]);
  }
  expect(measured).toEqual([[".deleted/a", ".deleted/b", ".deleted/c", "live"], [".deleted/a", "live"], ["live"]]);
});

test("a node keeps a limited number of deleted volumes", async () => {
  const node = await TestNode.create();
  for (let revision = 1; revision <= keptVolumesMax + 2; revision++)
    await makeDirectories(node.files, `${directory}/.deleted/${revision}_v${revision}`);
  await node.clock.advance(minuteMs);
  const names = (await node.node())?.metadata.annotations?.[localPath.keptAnnotation]?.split(",");
  expect([names?.length, names?.[0]]).toEqual([keptVolumesMax, "v3"]);
  expect(await node.files.list(`${directory}/.deleted`)).toHaveLength(keptVolumesMax);
});

test("after a power cut at any step, a deletion, a restore and an expiry each finish", async () => {
  for (let steps = 0; steps <= 7; steps++) {
    const node = await TestNode.create();
    const interrupted = async (action: () => Promise<unknown>): Promise<readonly string[]> => {
      node.stepsLeft = steps;
      await action();
      await node.stop();
      node.stepsLeft = Number.POSITIVE_INFINITY;
      await node.start();
      await node.clock.advance(20_000);
      return node.stored();
    };
    const volume = await node.add("a");
    expect(await interrupted(() => node.remove("a"))).toEqual([".deleted/a"]);
    expect([await node.volumeNames(), hasKeptData(volume, await node.node())]).toEqual([[], true]);
    expect(await interrupted(() => node.restore(volume))).toEqual(["a"]);
    await node.remove("a");
    node.historyStart = node.api.revision + 1;
    expect(await interrupted(() => node.clock.advance(20_000))).toEqual([]);
    expect(hasKeptData(volume, await node.node())).toBe(false);
  }
});

test("a bound volume that no pod mounts is annotated if its directory exists", async () => {
  const node = await TestNode.create();
  for (const name of ["used", "new"]) await node.add(name);
  await node.files.remove(`${directory}/new`);
  for (const name of ["used", "new"])
    await node.api.patch(volumes, name, { status: { phase: "Bound" } }, { type: "merge", subresource: "status" });
  await node.clock.advance(2 * minuteMs);
  const annotation = ["object", "metadata", "annotations", localPath.createdAnnotation];
  expect(await node.api.get(volumes, "used")).toHaveProperty(annotation, "true");
  expect(await node.api.get(volumes, "new")).not.toHaveProperty(annotation);
});
