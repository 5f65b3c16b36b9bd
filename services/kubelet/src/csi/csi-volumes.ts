// The kubelet's CSI volumes: a worker for each, and the drivers that serve them. No caller waits for a driver while a pod starts.
import { csiVolumeName, type CsiVolumeId, type Pod, type Volume } from "@keelson/api";
import { inlineCsiSource, type CsiSource, type VolumeUsage } from "@keelson/pods";
import type { Scope } from "@keelson/ports";
import { failureText } from "../plugins/plugin-registry.ts";
import { PodTokens } from "../volumes/pod-tokens.ts";
import { CsiDrivers } from "./drivers.ts";
import { nodeSyncMs } from "./limits.ts";
import { volumeIdOf, VolumeRecords } from "./records.ts";
import { VolumeWorker, type WorkerWorld } from "./volume-worker.ts";
import { VolumesInUse } from "./volumes-in-use.ts";
import type { CsiWorld } from "./world.ts";

export class CsiVolumes {
  readonly drivers: CsiDrivers;
  readonly #world: WorkerWorld;
  readonly #workers = new Map<string, VolumeWorker>();
  readonly #handlers: ((podUid: string) => void)[] = [];
  #recovery: Promise<void> | undefined;

  constructor(world: CsiWorld) {
    this.drivers = new CsiDrivers(world, () => this.#workers.forEach((worker) => worker.retryNow()));
    this.#world = {
      ...world,
      drivers: this.drivers,
      records: new VolumeRecords(world),
      inUse: new VolumesInUse(world, () => [...this.#workers].flatMap(([name, { isInUse }]) => (isInUse ? name : []))),
      onPublished: (uid) => this.#handlers.forEach((handler) => handler(uid)),
    };
  }

  /** The handler receives the UID of a pod for which a volume has become ready. */
  onPublished(handler: (podUid: string) => void): void {
    this.#handlers.push(handler);
  }

  /** The source of an inline volume. */
  sourceOf(pod: Pod, { name }: Volume, source: NonNullable<Volume["csi"]>): CsiSource {
    return inlineCsiSource(pod, { name, source }, this.#world.sha256);
  }

  /** Starts to set the volume up, and returns its path once that is done. Failures become Events and are retried. */
  async want(pod: Pod, volume: string, source: CsiSource): Promise<string | undefined> {
    await this.#recover();
    const use = { pod, volume, source, tokens: new PodTokens(this.#world) };
    return await this.#withWorker(source, (worker) => worker.want(use));
  }

  /** Unpublishes the pod's volumes. Throws AppError if one is left; its directory must then be kept. */
  async release(podUid: string): Promise<void> {
    await this.#recover();
    await Promise.all([...this.#workers.values()].map((worker) => worker.release(podUid)));
  }

  usage(): readonly VolumeUsage[] {
    return [...this.#workers.values()].flatMap((worker) => worker.usage());
  }

  /** Keeps the Node and the CSINode true. The first pause lets drivers register again before the missing ones are removed. */
  async follow(scope: Scope): Promise<void> {
    await this.#logFailure(this.#recover());
    for (await scope.sleep(nodeSyncMs); !scope.stopped; await scope.sleep(nodeSyncMs)) {
      await this.#logFailure(this.#recover().then(() => this.#world.inUse.sync()));
      await this.#logFailure(this.drivers.sync());
    }
  }

  /** Reads the records of an earlier kubelet, once. */
  #recover(): Promise<void> {
    return (this.#recovery ??= this.#world.records.findAll().then(
      (found) => {
        for (const own of Map.groupBy(found, ({ record }) => csiVolumeName(volumeIdOf(record))).values()) {
          const [first] = own;
          if (first === undefined) continue;
          this.#withWorker(volumeIdOf(first.record), (worker) => {
            for (const { podUid, record } of own) worker.recover(podUid, record);
          });
        }
      },
      (error: unknown) => {
        this.#recovery = undefined;
        throw error;
      },
    ));
  }

  /** A new worker starts after `use`, since one without pods unstages its volume. */
  #withWorker<T>(id: CsiVolumeId, use: (worker: VolumeWorker) => T): T {
    const name = csiVolumeName(id);
    const known = this.#workers.get(name);
    if (known !== undefined) return use(known);
    const { inUse, logger, scope } = this.#world;
    const worker = new VolumeWorker({ ...this.#world, logger: logger.with({ volume: name }) });
    this.#workers.set(name, worker);
    const result = use(worker);
    scope.run(`csi volume ${name}`, async (own) => {
      await worker.run(own, () => this.#workers.delete(name));
      if (worker.isInUse && !own.stopped) await this.#logFailure(inUse.report());
    });
    return result;
  }

  async #logFailure(step: Promise<unknown>): Promise<void> {
    await step.catch((error: unknown) =>
      this.#world.logger.log("warn", "failed to report the node's CSI state; will retry", {
        reason: failureText(error),
      }),
    );
  }
}
