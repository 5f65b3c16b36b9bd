// Gives each pod with `hostUsers: false` its range of host IDs. The range is recorded in the pod's directory, and those
// records are the only state, so it survives restarts and is free again once the pod's volumes are gone.
import { AppError } from "@keelson/base";
import {
  formatIdRange,
  freeIdRange,
  parseIdRange,
  podDirectory,
  podIdPool,
  podsDirectory,
  userNamespacePath,
  type IdRange,
} from "@keelson/pods";
import type { FileTree } from "@keelson/ports";
import { Semaphore } from "../pods/semaphore.ts";
import { makeDirectories } from "../volumes/directories.ts";
import { writeRecord } from "../volumes/write-record.ts";
import { readHostFile } from "./host-facts.ts";

export class UserNamespaces {
  readonly #files: FileTree;
  readonly #root: string;
  readonly #idsPerPod: number | undefined;
  readonly #turns = new Semaphore(1);

  /** `root` is --root-dir. A pod keeps its range when `idsPerPod` changes. */
  constructor(files: FileTree, root: string, idsPerPod?: number) {
    this.#idsPerPod = idsPerPod;
    this.#files = files;
    this.#root = root;
  }

  /** The pod's range, which is allocated on the first call. Throws `kubelet.user-namespace` if there is none. */
  hostIds(uid: string): Promise<IdRange> {
    return this.#turns.withPermit(async () => (await this.#recorded(uid)) ?? (await this.#allocate(uid)));
  }

  async #allocate(uid: string): Promise<IdRange> {
    const files = this.#files;
    const pool = podIdPool(
      await readHostFile(files, "/etc/subuid"),
      await readHostFile(files, "/etc/subgid"),
      this.#idsPerPod,
    );
    if (typeof pool === "string") throw new AppError("kubelet.user-namespace", pool);
    const directory = podDirectory(this.#root, uid);
    await makeDirectories(files, directory);
    const taken: IdRange[] = [];
    for (const other of await files.list(podsDirectory(this.#root))) {
      const range = await this.#recorded(other);
      if (range !== undefined) taken.push(range);
    }
    const range = freeIdRange(pool, taken, this.#idsPerPod);
    if (range === undefined)
      throw new AppError(
        "kubelet.user-namespace",
        "no host IDs are left for a user namespace: extend the user kubelet's range in /etc/subuid and /etc/subgid",
      );
    await writeRecord(files, userNamespacePath(directory), formatIdRange(range));
    return range;
  }

  /** A power cut can leave a damaged record, but no process that uses its range. */
  async #recorded(uid: string): Promise<IdRange | undefined> {
    return parseIdRange(await readHostFile(this.#files, userNamespacePath(podDirectory(this.#root, uid))));
  }
}
