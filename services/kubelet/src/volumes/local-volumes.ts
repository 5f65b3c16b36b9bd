// Follows this node's local-path volumes. When one is deleted, its data is erased or kept, unless its reclaim policy is
// Retain; a finalizer keeps the volume Terminating until then. When one is created again, it gets its kept data back.
// An annotation of the Node lists what is kept.
import { keepsDeletedData, localPath, resources, type Node, type PersistentVolume } from "@keelson/api";
import { AppError, type Prng } from "@keelson/base";
import { createInformers, type ApiFailure, type Informer } from "@keelson/control";
import type { Scope } from "@keelson/ports";
import { untilStopped } from "@keelson/process";
import { keptVolumesEveryMs, keptVolumesMax, localVolumePauseMs } from "../limits.ts";
import { Semaphore } from "../pods/semaphore.ts";
import { parentOf } from "./directories.ts";
import { isDirectoryRecorded, recordDirectory } from "./directory-record.ts";
import { KeptDataCollector, type KeptDataCollectorWorld } from "./kept-data-collector.ts";
import { KeptData, type KeptDataWorld } from "./kept-data.ts";

/** Nothing outside `directory` is ever moved or deleted. */
export type LocalVolumesWorld = KeptDataWorld &
  KeptDataCollectorWorld & {
    readonly randomness: Prng;
    readonly node: () => Node | undefined;
  };

export class LocalVolumes {
  readonly collector: KeptDataCollector;
  readonly #world: LocalVolumesWorld;
  readonly #data: KeptData;
  /** Keeps the annotation's writes in order. */
  readonly #publishing = new Semaphore(1);
  /** The names that were kept at the last look at the disk. */
  #keptNames: ReadonlySet<string> = new Set();
  /** The UIDs of volumes whose kept data has no place to go. */
  readonly #unrestorable = new Set<string>();

  constructor(world: LocalVolumesWorld) {
    this.#world = world;
    this.#data = new KeptData(world);
    this.collector = new KeptDataCollector(world, this.#data);
  }

  async follow(scope: Scope): Promise<void> {
    const { client, clock, logger, nodeName, randomness } = this.#world;
    // Separate informers: other API servers do not let nodes list volumes, and pods must not wait for this sync.
    const informers = createInformers({ client, clock, prng: randomness.fork("local volumes"), logger });
    const labelSelector = `${localPath.nodeLabel}=${nodeName}`;
    const volumes = informers.of<PersistentVolume>(resources.persistentvolumes, { labelSelector });
    const due = (): readonly PersistentVolume[] => volumes.list().filter((volume) => this.#isDue(volume));
    while (!scope.stopped && !(await this.#attempt("list the data of deleted volumes", () => this.#readNames())))
      await scope.sleep(keptVolumesEveryMs);
    informers.start(scope);
    scope.run("kept data", (own) => this.#collect(volumes, own));
    while (!scope.stopped) {
      await untilStopped(
        scope,
        volumes.until(() => due().length > 0),
      );
      for (const {
        metadata: { name = "" },
      } of due())
        if (!scope.stopped) await this.#attempt(`sync the data of volume ${name}`, () => this.#sync(name));
      await scope.sleep(localVolumePauseMs);
    }
  }

  async #collect(volumes: Informer<PersistentVolume>, scope: Scope): Promise<void> {
    const existsAgain = (name: string): boolean => volumes.get(name) !== undefined;
    while (!scope.stopped) {
      // A volume may have been restored while the node was down.
      if (volumes.synced)
        await this.#attempt("expire the data of deleted volumes", () => this.collector.giveUpExpired(existsAgain));
      await this.#attempt("report the data of deleted volumes", () => this.#publish({ isForced: false }));
      await this.#attempt("erase the data of deleted volumes", () => this.collector.erase());
      await this.#attempt("record the directories of volumes", () => this.#recordDirectories(volumes.list()));
      await scope.sleep(keptVolumesEveryMs);
    }
  }

  /** Covers volumes from earlier releases, which no pod may mount for a long time. */
  async #recordDirectories(volumes: readonly PersistentVolume[]): Promise<void> {
    for (const volume of volumes) {
      const path = this.#pathOf(volume);
      if (path === undefined || volume.status?.phase !== "Bound" || isDirectoryRecorded(volume)) continue;
      if ((await this.#world.files.look(path)) !== undefined)
        await recordDirectory(this.#world, volume.metadata.name ?? "", path);
    }
  }

  /** Rechecks the node rather than trusting the server's selector, since other nodes' data may be next to ours. */
  #isDue(volume: PersistentVolume): boolean {
    const { finalizers = [], labels, name = "", uid = "" } = volume.metadata;
    if (labels?.[localPath.nodeLabel] !== this.#world.nodeName) return false;
    if (isLeaving(volume)) return finalizers.includes(localPath.finalizer);
    return this.#keptNames.has(name) && !this.#unrestorable.has(uid);
  }

  async #sync(name: string): Promise<void> {
    const { client } = this.#world;
    // The informer may lag behind a deletion or a restore, and moving data for an old version would reverse either.
    const read = await client.get<PersistentVolume>(resources.persistentvolumes, name);
    if (!read.ok) return throwUnlessGone(read.status);
    const volume = read.object;
    if (!this.#isDue(volume)) return;
    // Also for a volume that is leaving: it may have been restored and deleted again since the last look.
    await this.#restore(volume);
    if (isLeaving(volume)) await this.#release(volume);
    // Before the volume goes, so that nobody concludes that its data has gone too.
    if (keepsDeletedData(volume) || this.#keptNames.has(name)) await this.#publish({ isForced: true });
    if (!isLeaving(volume)) return;
    const finalizers = volume.metadata.finalizers?.filter((finalizer) => finalizer !== localPath.finalizer) ?? [];
    const written = await client.update(resources.persistentvolumes, {
      ...volume,
      metadata: { ...volume.metadata, finalizers },
    });
    if (!written.ok) throwUnlessGone(written.status);
  }

  async #restore(volume: PersistentVolume): Promise<void> {
    const { files, logger } = this.#world;
    const { name, uid = "" } = volume.metadata;
    const kept = (await this.#data.list()).findLast((other) => other.name === name);
    if (kept === undefined) return;
    const path = this.#pathOf(volume);
    if (path === undefined || (await files.look(path)) !== undefined) {
      this.#unrestorable.add(uid);
      logger.log("warn", "cannot restore a volume's data: its path is taken, or is not the node's", { volume: name });
    } else if (await this.#data.restore(kept, path))
      logger.log("info", "restored a volume's data", { volume: name, path });
  }

  async #release(volume: PersistentVolume): Promise<void> {
    const { files, logger } = this.#world;
    const { name = "", resourceVersion } = volume.metadata;
    const path = this.#pathOf(volume);
    if (path === undefined || volume.spec?.persistentVolumeReclaimPolicy !== "Delete") return;
    if (keepsDeletedData(volume)) {
      if (await this.#data.keep({ name, revision: Number(resourceVersion) }, path))
        logger.log("info", "kept a deleted volume's data", { volume: name, path });
    } else if ((await files.look(path)) !== undefined) {
      await files.remove(path);
      logger.log("info", "deleted a volume's data", { volume: name, path });
    }
  }

  /** Undefined unless it is a volume's directory on this node. Names with a leading dot never are. */
  #pathOf({ spec }: PersistentVolume): string | undefined {
    const { directory } = this.#world;
    const path = (spec?.local ?? spec?.hostPath)?.path ?? "";
    return parentOf(path) === directory && !path.slice(directory.length).includes("/.") ? path : undefined;
  }

  async #readNames(): Promise<void> {
    this.#keptNames = new Set((await this.#data.list()).map(({ name }) => name));
  }

  /** Unless forced, it trusts the last seen Node, which can be some seconds old. */
  #publish({ isForced }: { readonly isForced: boolean }): Promise<void> {
    const { client, node, nodeName } = this.#world;
    return this.#publishing.withPermit(async () => {
      await this.#readNames();
      const names = [...this.#keptNames].slice(-keptVolumesMax).join(",");
      if (!isForced && names === (node()?.metadata.annotations?.[localPath.keptAnnotation] ?? "")) return;
      const patch = { metadata: { annotations: { [localPath.keptAnnotation]: names === "" ? null : names } } };
      const written = await client.patch(resources.nodes, nodeName, patch, { type: "merge" });
      if (!written.ok) throwUnlessGone(written.status);
    });
  }

  /** `what` completes "failed to …". False if it failed. */
  async #attempt(what: string, work: () => Promise<void>): Promise<boolean> {
    try {
      await work();
      return true;
    } catch (error) {
      if (!(error instanceof AppError)) throw error;
      this.#world.logger.log("warn", `failed to ${what}; will retry`, { reason: error.message });
      return false;
    }
  }
}

/** A volume that is deleted while bound stays in use until its claim is gone. */
function isLeaving({ metadata, status }: PersistentVolume): boolean {
  return (metadata.deletionTimestamp ?? undefined) !== undefined && status?.phase !== "Bound";
}

function throwUnlessGone(status: ApiFailure): void {
  if (status.code !== 404) throw new AppError("kubelet.node-refused", status.message);
}
