// Stores a certificate and its key as upstream's kubelet does: both in one dated file, with `NAME-current.pem` as a
// symlink to the newest. Readers of the symlink always find a matching pair.
import { formatTime } from "@keelson/api";
import { utf8 } from "@keelson/base";
import type { Clock, Disk, FileTree } from "@keelson/ports";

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
    await writeWhole(this.#world, `${this.#folder}/${file}`, `${certificate.trimEnd()}\n${key}`);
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

/** Writes atomically; the file is durable when this resolves. */
export async function writeWhole({ disk }: Pick<PairStoreWorld, "disk">, path: string, text: string): Promise<void> {
  const next = `${path}.new`;
  const bytes = utf8(text);
  const file = await disk.open(next, { create: true });
  await file.truncate(bytes.length);
  await file.write(bytes, 0);
  await file.datasync();
  await file.close();
  await disk.rename(next, path);
}
