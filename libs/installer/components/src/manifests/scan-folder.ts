// Lists the manifests below a folder. A file is read again only when its size, times or inode have changed.
import { createHash } from "node:crypto";
import { readdirSync, readFileSync, type Stats, statSync } from "node:fs";
import { join } from "node:path";
import { AppError, messageOf } from "@keelson/base";
import type { ManifestFile } from "@keelson/control/manifests";

/** Beyond these, a file or folder is reported and not read. */
const fileBytesMax = 32 * 1024 * 1024;
const entriesMax = 1_000;
const depthMax = 4;
/** How long a file must have been unchanged, so that one that is being written is not applied in part. */
const settleMs = 1_000;

/** Hidden files, notes, and what editors and package managers leave behind. */
const passedOver =
  /^[.#]|~$|\.(bak|disabled|dpkg-\w+|md|old|orig|rpm\w+|skip|swp|tmp)$|^(readme|license|thumbs\.db|desktop\.ini)$/i;

export type Scan = {
  /** In the order of their names. */
  readonly files: readonly ManifestFile[];
  readonly problems: readonly { readonly name: string; readonly text: string }[];
};

type Known = { readonly stamp: string; readonly file: ManifestFile };

export class FolderScanner {
  readonly #folder: string;
  #known = new Map<string, Known>();

  constructor(folder: string) {
    this.#folder = folder;
  }

  /** A missing folder is empty. A file that is being written or cannot be read keeps its last version. */
  scan(nowMs: number): Scan {
    const known = new Map<string, Known>();
    const problems: { name: string; text: string }[] = [];
    let entries = 0;
    const visit = (name: string, depth: number): void => {
      try {
        const stats =
          name === "" ? statSync(this.#folder, { throwIfNoEntry: false }) : statSync(join(this.#folder, name));
        if (stats === undefined) return;
        if (!stats.isDirectory()) {
          const file = this.#look(name, stats, nowMs);
          if (file !== undefined) known.set(name, file);
          return;
        }
        if (depth > depthMax) throw unreadable(`folders may be nested only ${depthMax} deep`);
        for (const entry of readdirSync(join(this.#folder, name)).sort()) {
          if (passedOver.test(entry)) continue;
          if (++entries > entriesMax) throw unreadable(`only the first ${entriesMax} files and folders are read`);
          visit(join(name, entry), depth + 1);
        }
      } catch (error) {
        problems.push({ name, text: messageOf(error) });
        for (const [other, last] of this.#known)
          if (!known.has(other) && (name === "" || `${other}/`.startsWith(`${name}/`))) known.set(other, last);
      }
    };
    visit("", 0);
    this.#known = known;
    return { files: [...known.values()].map(({ file }) => file), problems };
  }

  /** Undefined for a new file that has not settled. */
  #look(name: string, stats: Stats, nowMs: number): Known | undefined {
    if (!stats.isFile()) throw unreadable("not a regular file");
    if (!/\.(ya?ml|json)$/i.test(name)) throw unreadable("not applied: the name must end in .yaml, .yml or .json");
    if (stats.size > fileBytesMax) throw unreadable(`the file is larger than ${fileBytesMax / 2 ** 20} MiB`);
    const last = this.#known.get(name);
    const stamp = [stats.ino, stats.size, stats.mtimeMs, stats.ctimeMs].join();
    if (last?.stamp === stamp || Math.abs(nowMs - stats.ctimeMs) < settleMs) return last;
    const path = join(this.#folder, name);
    const digestOf = (bytes: Uint8Array): string => createHash("sha256").update(bytes).digest("hex").slice(0, 16);
    const digest = digestOf(readFileSync(path));
    const read = (): Uint8Array => {
      const bytes = readFileSync(path);
      if (digestOf(bytes) !== digest) throw unreadable(`${path} is being written`);
      return bytes;
    };
    // With the time in the version, `touch` applies a file again.
    return { stamp, file: { name, version: `${stats.mtime.toISOString()} ${digest}`, read } };
  }
}

function unreadable(message: string): AppError {
  return new AppError("manifests.unreadable", message);
}
