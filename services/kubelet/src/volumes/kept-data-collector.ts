// Gives up the data of deleted local-path volumes, oldest first: when the deletion has left the cluster's history, so
// that nothing could undo it any more, and when the disk is short of space. No clock decides either.
import { localPath, resources } from "@keelson/api";
import { AppError } from "@keelson/base";
import type { ApiClient } from "@keelson/control";
import type { Thresholds } from "@keelson/pods";
import type { Clock, FileTree, Logger } from "@keelson/ports";
import { keptVolumesMax, usageFreshMs } from "../limits.ts";
import { Semaphore } from "../pods/semaphore.ts";
import type { UsageMeter } from "../stats/usage-meter.ts";
import type { KeptData, KeptVolume } from "./kept-data.ts";

export type KeptDataCollectorWorld = {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly files: FileTree;
  readonly logger: Logger;
  readonly nodeName: string;
  readonly directory: string;
  /** The hard eviction thresholds. */
  readonly thresholds: Thresholds;
  readonly softThresholds?: Thresholds | undefined;
  /** Disk usage from 0 to 1 above which images are collected. */
  readonly diskUsageMax: number;
};

type Threshold = NonNullable<Thresholds[keyof Thresholds]>;
type Meter = Pick<UsageMeter, "measure">;

export class KeptDataCollector {
  readonly #world: KeptDataCollectorWorld;
  readonly #data: KeptData;
  readonly #erasing = new Semaphore(1);
  /** When space was last freed, monotonic. */
  #freedMs = Number.NEGATIVE_INFINITY;

  constructor(world: KeptDataCollectorWorld, data: KeptData) {
    this.#world = world;
    this.#data = data;
  }

  /** Gives up what is too old or too many. `erase` then frees its space. */
  async giveUpExpired(existsAgain: (name: string) => boolean): Promise<void> {
    const kept = (await this.#data.list()).filter(({ name }) => !existsAgain(name));
    for (const [index, volume] of kept.entries()) {
      if (kept.length - index > keptVolumesMax) await this.#giveUp(volume, "the node keeps too many");
      else if (await this.#isCompacted(volume)) await this.#giveUp(volume, "its deletion has left the history");
      else return;
    }
  }

  /** Erases all that was given up, also before a restart. */
  erase(): Promise<void> {
    const { clock, files, logger } = this.#world;
    return this.#erasing.withPermit(async () => {
      for (const path of await this.#data.givenUp()) {
        try {
          await files.remove(path);
          this.#freedMs = clock.monoMs();
        } catch (error) {
          if (!(error instanceof AppError)) throw error;
          logger.log("warn", "failed to erase a deleted volume's data; will retry", { path, reason: error.message });
        }
      }
    });
  }

  /** A meter for those who collect images or evict pods: they see the disk only after kept data has made room. */
  reclaimingBefore(meter: Meter): Meter {
    const { clock, logger } = this.#world;
    return {
      measure: async () => {
        try {
          await this.#reclaim();
        } catch (error) {
          if (!(error instanceof AppError)) throw error;
          logger.log("warn", "failed to free the space of deleted volumes", { reason: error.message });
        }
        // The meter's cached report may be from before the space was freed.
        const staleForMs = this.#freedMs + usageFreshMs + 1 - clock.monoMs();
        if (staleForMs > 0) await new Promise<void>((resolve) => clock.after(staleForMs, resolve));
        return meter.measure();
      },
    };
  }

  async #reclaim(): Promise<void> {
    if (!(await this.#isDiskShort())) return;
    await this.erase();
    for (const volume of await this.#data.list()) {
      if (!(await this.#isDiskShort())) return;
      await this.#giveUp(volume, "the disk is short of space");
      await this.erase();
    }
  }

  async #isDiskShort(): Promise<boolean> {
    const { directory, diskUsageMax, files, thresholds, softThresholds = {} } = this.#world;
    if ((await files.look(directory, { follow: true })) === undefined) return false;
    const { availableBytes, capacityBytes, inodes, inodesFree } = await files.space(directory);
    // Images usually share the file system, so their thresholds count too.
    const of = (...signals: (keyof Thresholds)[]) =>
      signals.flatMap((name) => [thresholds[name], softThresholds[name]]);
    const forBytes = [{ share: 1 - diskUsageMax }, ...of("nodefs.available", "imagefs.available")];
    const forInodes = of("nodefs.inodesFree", "imagefs.inodesFree");
    return isBelow(availableBytes, capacityBytes, forBytes) || isBelow(inodesFree, inodes, forInodes);
  }

  /** Only the store's own word counts: any other failure keeps the data. */
  async #isCompacted({ name, revision }: KeptVolume): Promise<boolean> {
    const listed = await this.#world.client.list(resources.persistentvolumes, {
      fieldSelector: `metadata.name=${name}`,
      labelSelector: `${localPath.nodeLabel}=${this.#world.nodeName}`,
      resourceVersion: String(revision),
      resourceVersionMatch: "Exact",
    });
    return !listed.ok && listed.status.code === 410;
  }

  async #giveUp(volume: KeptVolume, reason: string): Promise<void> {
    if (await this.#data.giveUp(volume))
      this.#world.logger.log("info", "gave up a deleted volume's data", { volume: volume.name, reason });
  }
}

/** Some file systems report no inodes: their capacity is 0. */
function isBelow(available: number, capacity: number, thresholds: readonly (Threshold | undefined)[]): boolean {
  const least = (threshold: Threshold): number => ("bytes" in threshold ? threshold.bytes : threshold.share * capacity);
  return capacity > 0 && thresholds.some((threshold) => threshold !== undefined && available < least(threshold));
}
