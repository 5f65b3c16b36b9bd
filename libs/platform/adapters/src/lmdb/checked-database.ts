// An lmdb environment of which nothing unchecked is read. lmdb writes the pages, and pages/ reads them.
//
// Invariants:
//   1. Each commit stores the sum of all rows' checksums. It is computed from the changes and from checked rows, never from
//      what lmdb has made of them.
//   2. A version is read only after its pages were checked and its rows have that sum: all pages when the database is opened,
//      and the new ones after each commit. So a row that is changed, missing or stale is found, also one that lmdb has copied
//      from a damaged page.
//   3. From then on, a page that is read from the file must have the checksum that it had in that check.
import { join } from "node:path";
import { equalBytes, text, utf8 } from "@keelson/base";
import type { DamageListener } from "@keelson/ports";
import { databaseBytes, openRoot, openTree, pageBytesOf, type Root, type Tree } from "./environment.ts";
import { inSteps } from "./in-steps.ts";
import { scrubbedPagesPerStep } from "./limits.ts";
import { isFreeListSound } from "./pages/free-list.ts";
import { type MetaRecord, readMetaRecord } from "./pages/meta-records.ts";
import { readTreeRecord } from "./pages/page.ts";
import { PageFile } from "./pages/page-file.ts";
import { tableSeed } from "./pages/row-checksum.ts";
import { StoredTree } from "./pages/stored-tree.ts";
import { firstTreePage, TreeChecker, type TreeKind } from "./pages/tree-checker.ts";

/** The tree whose one row is the sum. Its name sorts first, so an earlier release's defragmentation writes the others later. */
const sumTree = ".checksum";
const sumKey = utf8("rows");

/** The trees as one commit has left them. */
interface Version {
  readonly meta: MetaRecord;
  readonly tables: ReadonlyMap<string, StoredTree>;
  readonly main: StoredTree;
  readonly free: StoredTree;
  readonly rowSum: number;
  /** Keeps lmdb from reusing its pages, until it has been called as often as `hold`, and once more. */
  readonly release: () => void;
  readonly hold: () => void;
}

export interface OpenOptions {
  readonly directory: string;
  readonly onDamage: DamageListener;
  /** An earlier release may have written to it, without updating the sum (checksum-mark.ts). */
  readonly maySkipSums: boolean;
}

/** Its methods throw DamageError. */
export class CheckedDatabase {
  readonly root: Root;
  readonly #file: PageFile;
  readonly #checker: TreeChecker;
  #version: Version | undefined;
  #sumWriter: Tree | undefined;
  /** The file had at least this much of the version when that was checked. */
  #fileBytes = 0;

  /** Opens or creates the database, and checks all of it in steps. */
  static *open({ directory, onDamage, maySkipSums }: OpenOptions): Generator<void, CheckedDatabase> {
    const database = new CheckedDatabase(directory, onDamage);
    try {
      yield* database.#checkAll(maySkipSums);
      // Creating a tree blocks the process until the disk has synced, so a new database does it now. One of an earlier
      // release waits for its first commit: the start may still be refused, and the disk may be full.
      if (database.treeNames.length === 0) database.#sumWriter = openTree(database.root, sumTree);
      return database;
    } catch (error) {
      database.close().catch(() => {}); // the damage is the better explanation
      throw error;
    }
  }

  private constructor(directory: string, onDamage: DamageListener) {
    this.root = openRoot(directory);
    this.#file = new PageFile(join(directory, "data.mdb"), pageBytesOf(this.root), onDamage);
    this.#checker = new TreeChecker(this.#file);
  }

  /** The names of all trees, also of those that this process has not opened. */
  get treeNames(): readonly string[] {
    return [...(this.#version?.tables.keys() ?? [])];
  }

  get usedBytes(): number {
    return (firstTreePage + this.#checker.pageCount) * this.#file.pageBytes;
  }

  /** The rows of the last commit. They can be read until the next one has ended, or while they are held. */
  tree(name: string): StoredTree {
    return this.#version?.tables.get(name) ?? new StoredTree(this.#file, undefined, tableSeed(name));
  }

  /** Keeps the last commit's rows readable, until the returned function is called. */
  hold(): () => void {
    const version = this.#version;
    version?.hold();
    return () => version?.release();
  }

  /** Commits the changes that `enqueue` hands to lmdb, which add `sumChange` to the sum, and checks the result. */
  async commit(sumChange: number, enqueue: () => void): Promise<void> {
    const rowSum = ((this.#version?.rowSum ?? 0) + sumChange) | 0;
    this.checkPresence();
    const sumWriter = (this.#sumWriter ??= openTree(this.root, sumTree));
    await this.root.batch(() => {
      enqueue();
      sumWriter.put(sumKey, encodeSum(rowSum)).catch(() => {}); // a failure is reported for the whole batch
    });
    const version = await inSteps(this.#checkVersion());
    if (version.rowSum !== rowSum || !hasOwnSum(version)) {
      version.release();
      throw this.#file.damaged("after a commit, its rows are not those that were written");
    }
    this.#use(version);
  }

  /** lmdb would die of SIGBUS on a file that was cut, and would go on writing to one that was removed. */
  checkPresence(): void {
    this.#file.checkPresence(this.#fileBytes);
  }

  /** Reads each page again. Commits may run between two steps. */
  *scrub(): Generator<void, void> {
    this.checkPresence();
    const buffer = new Uint8Array(this.#file.pageBytes);
    let pagesInStep = 0;
    // The oldest pages come first. Those that commits add meanwhile have just been read.
    for (const page of this.#checker.pages.values().take(this.#checker.pages.size)) {
      this.#file.read(page, page.length === buffer.length ? buffer : new Uint8Array(page.length));
      pagesInStep += page.pageCount;
      if (pagesInStep < scrubbedPagesPerStep) continue;
      pagesInStep = 0;
      yield;
    }
  }

  async close(): Promise<void> {
    this.#version?.release();
    this.#file.close();
    await this.root.close();
  }

  *#checkAll(maySkipSums: boolean): Generator<void, void> {
    yield* this.#file.readAhead(databaseBytes(this.root));
    const version = yield* this.#checkVersion();
    this.#use(version);
    if (!hasOwnSum(version) && !(maySkipSums && isNewerThanSum(version)))
      throw this.#file.damaged("its rows are not those that were written");
    if (!isFreeListSound(version.free, this.#checker.pages.values(), version.meta))
      throw this.#file.damaged("its list of free pages is wrong");
  }

  /** Checks the pages of lmdb's last commit that are new. */
  *#checkVersion(): Generator<void, Version> {
    const meta = readMetaRecord(this.#file);
    const holder = holdLastCommit(this.root);
    const file = this.#file;
    const checker = this.#checker;
    function* check(kind: TreeKind, name: string, record: MetaRecord["main"]): Generator<void, StoredTree> {
      const seed = tableSeed(name);
      return new StoredTree(file, yield* checker.check(record, { kind, seed, meta }), seed);
    }
    try {
      checker.begin();
      const main = yield* check("main", "main", meta.main);
      const free = yield* check("free", "free", meta.free);
      const tables = new Map<string, StoredTree>();
      let rowSum = 0;
      for (const [key, value] of main.rows()) {
        const name = text(key.subarray(0, -1));
        const record = readTreeRecord(value);
        if (key.at(-1) !== 0 || record.flags !== 0) throw file.damaged("the record of a table is malformed");
        const tree = yield* check("table", name, record);
        tables.set(name, tree);
        if (name !== sumTree) rowSum = (rowSum + tree.rowSum) | 0;
      }
      return { meta, tables, main, free, rowSum, ...holder };
    } catch (error) {
      holder.release();
      throw error;
    }
  }

  #use(version: Version): void {
    const before = this.#version;
    this.#version = version;
    this.#fileBytes = Math.min(this.#file.size, (version.meta.lastPage + 1) * this.#file.pageBytes);
    if (before === undefined) return;
    for (const { root } of [before.main, before.free, ...before.tables.values()])
      if (root !== undefined) this.#checker.forgetReplaced(root);
    before.release();
  }
}

function holdLastCommit(root: Root): Pick<Version, "hold" | "release"> {
  root.resetReadTxn();
  const transaction = root.useReadTransaction();
  let holders = 1;
  return {
    hold: () => void holders++,
    release: () => {
      if (--holders === 0) transaction.done();
    },
  };
}

function encodeSum(sum: number): Uint8Array {
  return new Uint8Array(Int32Array.of(sum).buffer);
}

function hasOwnSum({ tables, rowSum }: Version): boolean {
  const stored = tables.get(sumTree)?.get(sumKey);
  return stored !== undefined && equalBytes(stored, encodeSum(rowSum));
}

/** True if no sum was ever stored, or a later commit has changed a table. */
function isNewerThanSum({ tables }: Version): boolean {
  const summed = tables.get(sumTree)?.transaction ?? 0;
  return summed === 0 || tables.values().some(({ transaction }) => transaction > summed);
}
