// Proves that a defragmentation shrinks the file, keeps every row, including those written meanwhile, and that a failed
// one changes nothing.
import { globSync, mkdtempSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { utf8 } from "@keelson/base";
import type { OrderedStorage } from "@keelson/ports";
import { expect, onTestFinished, test } from "vitest";
import { openLmdbStorage } from "./lmdb-storage.ts";

const key = (i: number): Uint8Array => utf8(String(i).padStart(6, "0"));
const rowCount = (storage: OrderedStorage): number => [...storage.table("t").range(key(0), undefined)].length;

/** A storage with 10 rows in a file that once held 2,000. */
async function sparseStorage(): Promise<{ directory: string; storage: OrderedStorage }> {
  const directory = mkdtempSync(join(tmpdir(), "defragment-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const storage = openLmdbStorage({ directory });
  const table = storage.table("t");
  storage.write(() => {
    for (let i = 0; i < 2_000; i++) table.put(key(i), new Uint8Array(4_000).fill(i));
  });
  await storage.flush();
  storage.write(() => {
    for (let i = 10; i < 2_000; i++) table.delete(key(i));
  });
  return { directory, storage };
}

test("the file shrinks while writes continue, and opens again", async () => {
  const { directory, storage } = await sparseStorage();
  const table = storage.table("t");
  const progress = { isDone: false };
  const done = Promise.all([storage.defragment?.(), storage.defragment?.()]).finally(() => (progress.isDone = true));
  let rows = 10;
  for (; !progress.isDone; await new Promise((resolve) => setTimeout(resolve, 1))) {
    storage.write(() => table.put(key(rows++), utf8("meanwhile")));
    expect(table.get(key(9))).toEqual(new Uint8Array(4_000).fill(9));
  }
  await done;
  expect(storage.size().totalBytes).toBeLessThan(1_000_000);
  expect(statSync(join(directory, "data.mdb")).size).toBeLessThan(3_000_000); // a commit may have made its reserve
  await storage.defragment?.();
  await storage.close();
  expect(globSync("**/data.mdb", { cwd: directory })).toEqual(["data.mdb"]);
  const reopened = openLmdbStorage({ directory });
  expect(rowCount(reopened)).toBe(rows);
  await reopened.close();
}, 60_000);

test("a copy that cannot be written fails the call, not the storage", async () => {
  const { directory, storage } = await sparseStorage();
  writeFileSync(join(directory, "defragment/copy"), "");
  await expect(storage.defragment?.()).rejects.toMatchObject({ code: "storage.defragment-failed" });
  storage.write(() => storage.table("t").put(key(10), utf8("later")));
  await storage.defragment?.();
  expect(rowCount(storage)).toBe(11);
  await storage.close();
}, 60_000);

test("large values survive repeated defragmentation, and so does a table that is not open", async () => {
  const { directory, storage: first } = await sparseStorage();
  await first.close();
  const storage = openLmdbStorage({ directory });
  const table = storage.table("large");
  for (let round = 0; round < 4; round++) {
    storage.write(() => {
      for (let i = 0; i < 20; i++)
        if (round % 2 === 0) table.put(key(i), new Uint8Array(600_000).fill(i));
        else table.delete(key(i));
    });
    await storage.defragment?.();
    const lastBytes = [...table.range(key(0), undefined)].map(({ value }) => value[599_999]);
    expect(lastBytes).toEqual(Array.from({ length: round % 2 === 0 ? 20 : 0 }, (_, i) => i));
  }
  expect(rowCount(storage)).toBe(10);
  await storage.close();
}, 60_000);
