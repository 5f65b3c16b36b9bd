// Stores a certificate and its key as upstream's kubelet does: both in one dated file, with `NAME-current.pem` as a
// symlink to the newest. Readers of the symlink always find a matching pair.
import { formatTime } from "@keelson/api";
import type { Clock, Disk, FileTree } from "@keelson/ports";
import { writeAtomically } from "@keelson/process";

export type PairStoreWorld = {
  readonly clock: Clock;
  readonly disk: Disk;
  readonly files: FileTree;
  readonly readFile: (path: string) => string;
};

export class PairStore {
  readonly #world: PairStoreWorld;
  readonly #folder: string;
  readonly #name: string;

  /** `name`: `kubelet-client` or `kubelet-server`. */
  constructor(world: PairStoreWorld, folder: string, name: string) {
    this.#world = world;
    this.#folder = folder;
    this.#name = name;
  }

  get path(): string {
    return `${this.#folder}/${this.#name}-current.pem`;
  }

  /** Both, as PEM; undefined before the first. */
  read(): string | undefined {
    return readIfThere(this.#world, this.path);
  }

  async write(certificate: string, key: string): Promise<void> {
    const { clock, disk, files } = this.#world;
    const time = formatTime(clock.wallMs()).replaceAll(/[T:]/g, "-").replace("Z", "");
    const file = `${this.#name}-${time}.pem`;
    await writeAtomically(disk, { path: `${this.#folder}/${file}`, text: `${certificate.trimEnd()}\n${key}` });
    const next = `${this.#folder}/${this.#name}-updated.pem`;
    await files.remove(next);
    await files.link(next, file);
    await files.rename(next, this.path);
    await disk.syncDirectory(this.#folder);
  }
}

export function readIfThere({ readFile }: Pick<PairStoreWorld, "readFile">, path: string): string | undefined {
  try {
    return readFile(path);
  } catch {
    return undefined; // missing, or a dangling link
  }
}
