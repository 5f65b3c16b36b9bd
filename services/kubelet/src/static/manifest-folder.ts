// Reads the static pod directory: one pod per file, in JSON or YAML. A changed file is a new pod. An invalid file is
// logged once and does not affect the others.
import { AppError, messageOf } from "@keelson/base";
import { staticPod } from "@keelson/pods";
import type { Pod } from "@keelson/api";
import type { Clock, Disk, Logger } from "@keelson/ports";
import { manifestBytesMax, manifestsMax } from "../limits.ts";

export type ManifestFolderOptions = {
  readonly disk: Disk;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly path: string;
  readonly nodeName: string;
};

type Manifest = { readonly text: string; readonly pod: Pod | undefined };

export class ManifestFolder {
  readonly #options: ManifestFolderOptions;
  /** The pod or the error for each file, cached while its content is unchanged. */
  #known = new Map<string, Manifest>();

  constructor(options: ManifestFolderOptions) {
    this.#options = options;
  }

  /** The pods of the folder; rejects with AppError when it cannot be listed. */
  async read(): Promise<readonly Pod[]> {
    const { disk, logger, path: folder } = this.#options;
    const names = (await disk.exists(folder)) ? await disk.list(folder) : [];
    const wanted = names.filter((name) => !name.startsWith(".") && /\.(ya?ml|json|manifest)$/i.test(name));
    const next = new Map<string, Manifest>();
    for (const name of wanted.slice(0, manifestsMax)) {
      const path = `${folder}/${name}`;
      try {
        next.set(path, await this.#one(path));
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        const before = this.#known.get(path);
        if (before !== undefined) next.set(path, before);
        logger.log("warn", "failed to read a static pod manifest", { path, reason: messageOf(error) });
      }
    }
    this.#known = next;
    return [...next.values()].flatMap(({ pod }) => pod ?? []);
  }

  async #one(path: string): Promise<Manifest> {
    const { clock, disk, logger, nodeName } = this.#options;
    const file = await disk.open(path, { readOnly: true });
    try {
      const size = await file.size();
      if (size > manifestBytesMax)
        throw new AppError("kubelet.manifest", `the file has ${size} bytes; the limit is ${manifestBytesMax}`);
      const manifest = await file.read(0, size);
      const text = manifest.join();
      const before = this.#known.get(path);
      if (before?.text === text) return before;
      const read = staticPod({ manifest, path, nodeName, nowMs: clock.wallMs() });
      if (!read.ok) logger.log("warn", "invalid static pod manifest", { path, reason: read.problem });
      return { text, pod: read.ok ? read.pod : undefined };
    } finally {
      await file.close();
    }
  }
}
