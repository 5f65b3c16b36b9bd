// Proves on real files that a sound database is never taken for damaged, and that a damaged one gives no wrong row and does
// not crash lmdb: after flipped bits, stale pages, cuts, and rows that were changed behind its back.
import { deepEqual } from "node:assert/strict";
import { cpSync, mkdtempSync, readFileSync, renameSync, rmSync, truncateSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { createPrng, emptyBytes, must, type Prng, text, utf8 } from "@keelson/base";
import { DamageError, type OrderedStorage } from "@keelson/ports";
import { expect, onTestFinished, test } from "vitest";
import { defragmentFolder } from "./checksum-mark.ts";
import { openRoot, openTree } from "./environment.ts";
import { openLmdbStorage } from "./lmdb-storage.ts";

const pageBytes = 4_096;
const tableNames = ["few", "many"] as const;
const flipCount = 300;
const commitCount = 120;

/** "table key" -> value. */
type Rows = Map<string, string>;

function scratch(): string {
  const directory = mkdtempSync(join(tmpdir(), "keelson-checked-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  return directory;
}

function rowsOf(storage: OrderedStorage): Rows {
  const rows: Rows = new Map();
  for (const name of tableNames) {
    const table = storage.table(name);
    for (const { key, value } of table.range(emptyBytes, undefined)) {
      deepEqual(table.get(key), value);
      rows.set(`${name} ${text(key)}`, text(value));
    }
  }
  return rows;
}

/** Commits random changes: keys of all lengths, values in overflow pages, and runs of deletions that merge pages. */
async function change(
  storage: OrderedStorage,
  rows: Rows,
  prng: Prng,
  { keys = 400, changes = 60 } = {},
): Promise<void> {
  storage.write(() => {
    const deletes = prng.pick([0.1, 0.3, 0.9]);
    for (
      let i = 0, number = prng.below(keys);
      i < changes;
      i++, number = prng.chance(0.7) ? number + 1 : prng.below(keys)
    ) {
      const name = prng.chance(0.1) ? "few" : "many";
      const key = String(1e6 + (number % keys)).padEnd(number % 7 === 0 ? 300 + (number % 1_500) : 0, "k");
      const value = String(prng.below(1e9)).repeat(prng.pick([0, 1, 1, 3, 3, 10, 10, 30, prng.below(1_000)]));
      if (prng.chance(deletes)) {
        storage.table(name).delete(utf8(key));
        rows.delete(`${name} ${key}`);
      } else {
        storage.table(name).put(utf8(key), utf8(value));
        rows.set(`${name} ${key}`, value);
      }
    }
  });
  await storage.flush();
}

/** A closed database, with its rows and its file after each commit. */
async function recorded(prng: Prng) {
  const directory = scratch();
  const path = join(directory, "data.mdb");
  const storage = openLmdbStorage({ directory });
  const rows: Rows = new Map();
  const commits: { readonly rows: Rows; readonly file: Buffer }[] = [];
  for (let i = 0; i < 12; i++) {
    await change(storage, rows, prng);
    commits.push({ rows: new Map(rows), file: readFileSync(path).subarray(0, storage.size().totalBytes) });
  }
  await storage.close();
  return { directory, path, commits, rows, file: readFileSync(path) };
}

/** Opens the database. It must be refused, or have the rows of a commit and take further ones. */
async function outcome(directory: string, commits: readonly { readonly rows: Rows }[], prng: Prng): Promise<string> {
  let storage: OrderedStorage;
  try {
    storage = openLmdbStorage({ directory });
  } catch (error) {
    if (error instanceof DamageError) return "refused";
    throw error;
  }
  try {
    const rows = rowsOf(storage);
    // A wrong meta record can lead to the commit before, which the Raft log brings up to date.
    expect(commits.slice(-2).map((commit) => commit.rows)).toContainEqual(rows);
    for (let i = 0; i < 3; i++) await change(storage, rows, prng);
    deepEqual(rowsOf(storage), rows);
    return "harmless";
  } finally {
    await storage.close();
  }
}

/** Most bytes are in rows or unused, so this prefers those that lmdb follows: headers, offsets and the heads of nodes. */
function someOffset(file: Buffer, prng: Prng): number {
  const page = prng.below(file.length / pageBytes) * pageBytes;
  const node = 24 + file.readUInt16LE(page + 24 + 2 * prng.below(4));
  return prng.pick([
    prng.pick([0, pageBytes / 2, pageBytes]) + prng.below(168),
    page + prng.below(40),
    page + ((node + prng.below(32)) % pageBytes),
    page + prng.below(pageBytes),
  ]);
}

function flipped(file: Buffer, at: number, prng: Prng): Buffer {
  return Buffer.from(file).fill((file[at] ?? 0) ^ (1 << prng.below(8)), at, at + 1);
}

test(
  "a sound database equals a map, through restarts, snapshots and defragmentations",
  { timeout: 120_000 },
  async () => {
    const prng = createPrng("sound");
    const directory = scratch();
    const rows: Rows = new Map();
    let storage = openLmdbStorage({ directory });
    for (let commit = 0; commit < commitCount; commit++) {
      await change(storage, rows, prng, { keys: 5_000, changes: prng.pick([1, 30, 1_000]) });
      const dice = prng.below(100);
      if (dice < 5) storage.snapshot?.();
      else if (dice < 8) await storage.defragment?.();
      else if (dice < 11) {
        storage.write(() => storage.clear());
        rows.clear();
      } else if (dice < 30) {
        Array.from(storage.scrub?.() ?? []);
        await storage.close();
        storage = openLmdbStorage({ directory });
        deepEqual(rowsOf(storage), rows);
      }
    }
    expect(rowsOf(storage)).toEqual(rows);
    await storage.close();
  },
);

test("a flipped bit is refused at the start, or does no harm", { timeout: 120_000 }, async () => {
  const prng = createPrng("flips");
  const { directory, path, commits, file } = await recorded(prng);
  const outcomes = new Set<string>();
  for (let i = 0; i < flipCount; i++) {
    writeFileSync(path, flipped(file, someOffset(file, prng), prng));
    outcomes.add(await outcome(directory, commits, prng));
  }
  expect(outcomes).toEqual(new Set(["refused", "harmless"]));
});

test("so is a page whose last write was lost, and a file that was cut", { timeout: 120_000 }, async () => {
  const prng = createPrng("stale pages");
  const { directory, path, commits, file } = await recorded(prng);
  const outcomes: string[] = [];
  for (let at = 2 * pageBytes; at < file.length; at += pageBytes) {
    const readPage = (bytes: Buffer): Buffer => bytes.subarray(at, at + pageBytes);
    const stale = commits.findLast((commit) => !readPage(commit.file).equals(readPage(file)));
    writeFileSync(
      path,
      Buffer.from(file).fill(stale && at < stale.file.length ? readPage(stale.file) : 0, at, at + pageBytes),
    );
    outcomes.push(await outcome(directory, commits, prng));
  }
  expect(outcomes.filter((one) => one === "refused").length).toBeGreaterThan(20);
  for (const length of [0, 100, pageBytes + 1, ...Array.from({ length: 20 }, () => prng.below(file.length / 2))]) {
    writeFileSync(path, file.subarray(0, length));
    expect(await outcome(directory, commits, prng), `${length} bytes`).toBe("refused");
  }
});

test.each<[string, (path: string, older: Buffer) => void]>([
  ["cut", (path) => truncateSync(path, 3 * pageBytes)],
  ["removed", (path) => rmSync(path)],
  ["overwritten with an older copy", (path, older) => writeFileSync(path, older, { flag: "r+" })],
  ["replaced", (path) => [cpSync(path, `${path}.new`), renameSync(`${path}.new`, path)]],
])("a file that is %s while it is open is found by the scrub", async (_, harm) => {
  const { directory, path, commits, rows } = await recorded(createPrng("open"));
  const storage = openLmdbStorage({ directory });
  const reported: DamageError[] = [];
  storage.onDamage?.((error) => reported.push(error));
  deepEqual(rowsOf(storage), rows);
  harm(path, must(commits[5], "there are twelve").file);
  expect(() => Array.from(storage.scrub?.() ?? [])).toThrow(DamageError);
  expect(reported).toMatchObject([{ file: "data/data.mdb", value: undefined }]);
  expect(() => storage.write(() => {})).toThrow(DamageError);
  await expect(storage.close()).rejects.toThrow(DamageError);
});

test("a page that changes while the file is open is neither read, nor copied, nor made good by a commit", async () => {
  const directory = scratch();
  const path = join(directory, "data.mdb");
  const storage = openLmdbStorage({ directory });
  const table = storage.table("many");
  const key = (i: number): Uint8Array => utf8(String(1e6 + i));
  storage.write(() => {
    // The first pages do not stay in the cache.
    for (let i = 0; i < 12_000; i++) table.put(key(i), utf8(`value ${i};`.padEnd(1_000)));
  });
  await storage.flush();
  storage.write(() => table.put(key(0), utf8("new")));
  await storage.flush();
  const file = readFileSync(path);
  for (const value of ["value 100;", "value 11999;"]) file.write("V", file.indexOf(value));
  writeFileSync(path, file, { flag: "r+" });

  expect(text(table.get(key(11_999)) ?? emptyBytes)).toMatch(/^value/);
  storage.write(() => table.put(key(12_000), utf8("in the same page")));
  const rows = must(storage.snapshot?.().tables.get("many"), "the table is open");
  await expect(storage.flush()).rejects.toThrow("after a commit, its rows are not those that were written");
  expect(() => table.get(key(100))).toThrow("wrong checksum");
  expect(() => [...rows]).toThrow("wrong checksum");
  await expect(storage.close()).rejects.toThrow(DamageError);
  expect(() => openLmdbStorage({ directory })).toThrow(DamageError);
});

test("a row that another program removes is missed, unless that was an earlier release", async () => {
  const prng = createPrng("rollback");
  const { directory, path, commits, rows, file } = await recorded(prng);
  const [name = "", key = ""] = must(rows.keys().next().value, "there is a row").split(" ");
  const root = openRoot(directory);
  await openTree(root, name).remove(utf8(key));
  await root.flushed;
  await root.close();
  expect(await outcome(directory, commits, prng)).toBe("refused");

  rmSync(defragmentFolder(directory), { recursive: true }); // as that release does at each start
  const value = must(
    rows.values().find((one) => one.length > 100),
    "there is a long value",
  );
  rows.delete(`${name} ${key}`);
  expect(await outcome(directory, [{ rows }], prng)).toBe("harmless");

  // The loss of the mark alone excuses nothing.
  rmSync(defragmentFolder(directory), { recursive: true });
  writeFileSync(path, file.toString("latin1").replaceAll(value, `x${value.slice(1)}`), "latin1");
  expect(await outcome(directory, commits, prng)).toBe("refused");
});
