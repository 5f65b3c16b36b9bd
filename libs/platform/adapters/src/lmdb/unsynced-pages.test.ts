// Proves that a database of which only some pages reached the disk opens at the last fully synced state. A
// force-detached volume or a disk snapshot looks like that.
import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, test } from "vitest";
import { text, utf8 } from "@keelson/base";
import { openLmdbStorage } from "./lmdb-storage.ts";

const pageBytes = 4_096;
/** The offset of the transaction id in a meta page. */
const transactionOffset = 152;

test("pages that were never synced are not missed", async () => {
  const folder = mkdtempSync(join(tmpdir(), "keelson-lmdb-"));
  const [live, taken] = [join(folder, "live"), join(folder, "taken")];
  const storage = openLmdbStorage({ directory: live });
  const table = storage.table("t");
  const fill = async (value: string): Promise<void> => {
    storage.write(() => {
      for (let i = 0; i < 500; i++) table.put(utf8(`k${i}`), utf8(value.repeat(200)));
    });
    await storage.flush();
  };
  await fill("a");
  const before = readFileSync(join(live, "data.mdb"));
  await fill("b");
  cpSync(live, taken, { recursive: true });
  const after = readFileSync(join(live, "data.mdb"));
  await storage.close();
  // The meta pages of the last commit reached the disk, but not the pages they point to, nor the sync marker half a
  // page after the first meta page.
  const torn = Buffer.from(after);
  before.copy(torn, 2 * pageBytes, 2 * pageBytes);
  before.copy(torn, pageBytes / 2, pageBytes / 2, pageBytes);
  torn.fill(0, before.length);
  writeFileSync(join(taken, "data.mdb"), torn);
  const again = openLmdbStorage({ directory: taken });
  expect(text(again.table("t").get(utf8("k7")) ?? new Uint8Array())).toMatch(/^a+$/);
  await again.close();
  rmSync(folder, { recursive: true });
});

test("a flush ends when its commit is on the disk, not when it can be read", async () => {
  const directory = mkdtempSync(join(tmpdir(), "keelson-lmdb-"));
  const storage = openLmdbStorage({ directory });
  const table = storage.table("t");
  for (let i = 0; i < 30; i++) {
    storage.write(() => table.put(utf8(`k${i}`), new Uint8Array(100_000)));
    await storage.flush();
    const file = readFileSync(join(directory, "data.mdb"));
    const transactionAt = (head: number): bigint => file.readBigUInt64LE(head + transactionOffset);
    const [one, other] = [transactionAt(0), transactionAt(pageBytes)];
    expect(transactionAt(pageBytes / 2)).toBe(one > other ? one : other);
  }
  await storage.close();
  rmSync(directory, { recursive: true });
});
