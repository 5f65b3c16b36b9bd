// Proves that changes which do not fit on the disk stay readable, are committed once they fit, and never stop a close.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { utf8 } from "@keelson/base";
import { expect, onTestFinished, test } from "vitest";
import { openLmdbStorage } from "./lmdb-storage.ts";

test("a commit waits for space", async () => {
  const directory = mkdtempSync(join(tmpdir(), "full-disk-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  let freeBytes = 0;
  const storage = openLmdbStorage({ directory, freeDiskBytes: () => freeBytes });
  const table = storage.table("t");
  storage.write(() => table.put(utf8("kept"), utf8("1")));
  await expect(storage.flush()).rejects.toMatchObject({ code: "disk.full" });
  await expect(storage.defragment?.()).rejects.toMatchObject({ code: "storage.defragment-failed" });
  expect(storage.isFull).toBe(true);
  expect(table.get(utf8("kept"))).toEqual(utf8("1"));

  freeBytes = 2 ** 30;
  await storage.flush("soon");
  expect(storage.isFull).toBe(false);

  freeBytes = 0;
  storage.write(() => table.put(utf8("replayed"), utf8("2")));
  await storage.close();
  const reopened = openLmdbStorage({ directory });
  expect([...reopened.table("t").range(utf8(""), undefined)].map(({ key }) => key)).toEqual([utf8("kept")]);
  await reopened.close();
});
