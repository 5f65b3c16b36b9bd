// The data of deleted local-path volumes on the node's disk. Each step is one rename, so a volume's directory is always
// whole and in exactly one place, whenever the power fails:
//
//   DIRECTORY/pvc-UID_NAMESPACE_NAME      in use
//   DIRECTORY/.deleted/REVISION_pvc-UID   kept; REVISION is that of the volume's deletion
//   DIRECTORY/.erasing/REVISION_pvc-UID   given up, perhaps partly erased; never restored
import { AppError } from "@keelson/base";
import type { Disk, FileTree } from "@keelson/ports";
import { makeDirectories, parentOf } from "./directories.ts";

export type KeptVolume = { readonly name: string; readonly revision: number };

export type KeptDataWorld = {
  readonly files: FileTree;
  readonly disk: Pick<Disk, "syncDirectory">;
  readonly directory: string;
};

/** Failures are AppErrors. Calls may overlap: of two that move the same volume, one finds it gone and returns false. */
export class KeptData {
  readonly #world: KeptDataWorld;
  readonly #deleted: string;
  readonly #erasing: string;

  constructor(world: KeptDataWorld) {
    this.#world = world;
    this.#deleted = `${world.directory}/.deleted`;
    this.#erasing = `${world.directory}/.erasing`;
  }

  /** Oldest first. */
  async list(): Promise<readonly KeptVolume[]> {
    const volumes = (await this.#namesIn(this.#deleted)).flatMap((entry) => {
      const [, revision, name] = /^([1-9]\d*)_(.+)$/.exec(entry) ?? [];
      return name === undefined ? [] : [{ name, revision: Number(revision) }];
    });
    return volumes.sort((a, b) => a.revision - b.revision);
  }

  keep(volume: KeptVolume, path: string): Promise<boolean> {
    return this.#move(path, `${this.#deleted}/${entryOf(volume)}`);
  }

  restore(volume: KeptVolume, path: string): Promise<boolean> {
    return this.#move(`${this.#deleted}/${entryOf(volume)}`, path);
  }

  /** Quick and final, but frees no space yet. */
  giveUp(volume: KeptVolume): Promise<boolean> {
    return this.#move(`${this.#deleted}/${entryOf(volume)}`, `${this.#erasing}/${entryOf(volume)}`);
  }

  /** The paths of what was given up and is still on the disk. */
  async givenUp(): Promise<readonly string[]> {
    return (await this.#namesIn(this.#erasing)).map((entry) => `${this.#erasing}/${entry}`);
  }

  async #namesIn(directory: string): Promise<readonly string[]> {
    const { files } = this.#world;
    return (await files.look(directory)) === undefined ? [] : files.list(directory);
  }

  async #move(from: string, to: string): Promise<boolean> {
    const { disk, files } = this.#world;
    if ((await files.look(from)) === undefined) return false;
    // Both at once, so that giving up needs no space on a full disk.
    for (const path of [this.#deleted, this.#erasing]) await makeDirectories(files, path, 0o700);
    try {
      await files.rename(from, to);
    } catch (error) {
      if (error instanceof AppError && error.code === "files.not-found") return false;
      throw error;
    }
    for (const path of [to, from]) await disk.syncDirectory(parentOf(path));
    return true;
  }
}

function entryOf({ name, revision }: KeptVolume): string {
  return `${revision}_${name}`;
}
