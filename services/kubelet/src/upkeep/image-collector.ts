// Image garbage collection: removes unused images, least recently used first, when disk usage exceeds the high
// threshold or the node is under disk pressure. Pinned images, such as the sandbox image, are kept.
import type { Pod } from "@keelson/api";
import { messageOf } from "@keelson/base";
import { isTerminalPhase, type FilesystemUsage, type RuntimeContainer } from "@keelson/pods";
import type { Clock, Logger, Scope } from "@keelson/ports";
import type { criv1 } from "@keelson/wire/external";
import type { RuntimeClient } from "../cri/runtime-client.ts";
import { imageAgeMinMs, imagesEveryMs } from "../limits.ts";
import type { UsageMeter } from "../stats/usage-meter.ts";

export type ImageCollectorOptions = {
  readonly runtime: Pick<RuntimeClient, "images" | "removeImage" | "sandboxImage">;
  readonly meter: Pick<UsageMeter, "measure">;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Disk usage from 0 to 1: collection starts above `high` and frees space down to `low`. */
  readonly high: number;
  readonly low: number;
  /** An image that has been unused for this long is removed, however empty the disk is. */
  readonly unusedMaxMs?: number | undefined;
  /** References of the images that containers were made from, or that pods have as volumes. */
  readonly inUse: () => Promise<ReadonlySet<string>>;
  /** Records a warning Event about the Node. */
  readonly warn?: (reason: string, message: string) => void;
};

export class ImageCollector {
  readonly #options: ImageCollectorOptions;
  /** When each image was first seen and last used, monotonic, by id. */
  #seen = new Map<string, { readonly firstMs: number; readonly usedMs: number }>();

  constructor(options: ImageCollectorOptions) {
    this.#options = options;
  }

  async follow(scope: Scope): Promise<void> {
    const { high, logger, low, meter, warn } = this.#options;
    while (!scope.stopped) {
      try {
        const { images } = (await meter.measure()).node;
        const used = images.capacityBytes - images.availableBytes;
        const isFull = used > high * images.capacityBytes;
        const wantedBytes = isFull ? used - low * images.capacityBytes : 0;
        const freedBytes = await this.#collect(wantedBytes);
        if (freedBytes < wantedBytes) warn?.("FreeDiskSpaceFailed", shortfallMessage(images, freedBytes));
      } catch (error) {
        logger.log("warn", "image garbage collection failed", { reason: messageOf(error) });
      }
      await scope.sleep(imagesEveryMs);
    }
  }

  /** Removes all unused images; true if any were removed. */
  async free(): Promise<boolean> {
    return (await this.#collect(Number.POSITIVE_INFINITY)) > 0;
  }

  /** Removes images until `wantedBytes` are freed, and those that are unused for too long; returns the bytes freed. */
  async #collect(wantedBytes: number): Promise<number> {
    const { clock, inUse, logger, runtime, unusedMaxMs = Number.POSITIVE_INFINITY } = this.#options;
    // Older runtimes do not mark the sandbox image as pinned, and no pod can start without it.
    const sandboxImage = await runtime.sandboxImage();
    const images = (await runtime.images()).filter(({ repoTags }) => !repoTags.includes(sandboxImage));
    const candidates = this.#idle(images, await inUse());
    let freedBytes = 0;
    for (const { id, size, repoTags } of candidates) {
      const unusedMs = clock.monoMs() - (this.#seen.get(id)?.usedMs ?? clock.monoMs());
      if (freedBytes >= wantedBytes && unusedMs <= unusedMaxMs) break;
      try {
        await runtime.removeImage(id);
      } catch (error) {
        logger.log("warn", "failed to remove an image", { id, tags: repoTags.join(" "), reason: messageOf(error) });
        continue;
      }
      this.#seen.delete(id);
      freedBytes += size;
      logger.log("info", "image removed", { id, tags: repoTags.join(" "), bytes: size, atMs: clock.wallMs() });
    }
    return freedBytes;
  }

  /** Removable images, least recently used first. */
  #idle(images: readonly criv1.Image[], references: ReadonlySet<string>): readonly criv1.Image[] {
    const nowMs = this.#options.clock.monoMs();
    // cri-dockerd puts `docker://` or `docker-pullable://` before a container's image reference.
    const inUse = new Set([...references].map((name) => name.replace(/^docker(-pullable)?:\/\//, "")));
    const isUsed = ({ id, repoDigests, repoTags }: criv1.Image): boolean =>
      [id, ...repoDigests, ...repoTags].some((name) => inUse.has(name));
    this.#seen = new Map(
      images.map((image) => {
        const before = this.#seen.get(image.id) ?? { firstMs: nowMs, usedMs: nowMs };
        return [image.id, isUsed(image) ? { ...before, usedMs: nowMs } : before];
      }),
    );
    const of = ({ id }: criv1.Image): { readonly firstMs: number; readonly usedMs: number } =>
      this.#seen.get(id) ?? { firstMs: nowMs, usedMs: nowMs };
    return images
      .filter((image) => !image.pinned && !isUsed(image) && nowMs - of(image).firstMs >= imageAgeMinMs)
      .sort((a, b) => of(a).usedMs - of(b).usedMs);
  }
}

function shortfallMessage({ availableBytes, capacityBytes }: FilesystemUsage, freedBytes: number): string {
  const percent = 100 - Math.floor((100 * availableBytes) / capacityBytes);
  const power = Math.min(4, Math.floor(Math.log2(capacityBytes) / 10));
  const size = `${(capacityBytes / 1_024 ** power).toFixed(1)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
  return (
    `Insufficient free disk space on the node's image filesystem (${percent}% of ${size} used). ` +
    `Failed to free sufficient space by deleting unused images (freed ${freedBytes} bytes). ` +
    "Investigate disk usage, as it could be used by active images, logs, volumes, or other data."
  );
}

/** A container tells which image it has mounted even after the tag has moved. The pod covers containers that have yet to start. */
export async function imagesInUse(
  runtime: Pick<RuntimeClient, "imageRef">,
  { pods, containers }: { readonly pods: readonly Pod[]; readonly containers: readonly RuntimeContainer[] },
): Promise<ReadonlySet<string>> {
  const used = new Set(
    containers.flatMap(({ image, imageId, mountedImages = [] }) => [image, imageId, ...mountedImages]),
  );
  const volumes = pods.flatMap(({ spec, status }) => (isTerminalPhase(status?.phase) ? [] : (spec?.volumes ?? [])));
  for (const reference of new Set(volumes.flatMap(({ image }) => image?.reference ?? [])))
    // One pod's malformed reference must not stop the collection.
    used.add((await runtime.imageRef(reference).catch(() => undefined)) ?? reference);
  return used;
}
