// Proves that changes which do not fit on the disk stay readable, are committed once they fit, and never stop a close.
import { execFileSync, spawnSync } from "node:child_process";
import { mkdtempSync, rmSync, statSync } from "node:fs";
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
  storage.write(() => table.put(utf8("replayed"), new Uint8Array(2_000_000))); // more than the file has in reserve
  await storage.close();
  const reopened = openLmdbStorage({ directory });
  expect([...reopened.table("t").range(utf8(""), undefined)].map(({ key }) => key)).toEqual([utf8("kept")]);
  await reopened.close();
});

const mayMount = process.platform === "linux" && process.getuid?.() === 0;

test.skipIf(!mayMount)("a disk that fills after the check, or during the commit, fails no commit", async () => {
  const disk = mkdtempSync(join(tmpdir(), "full-disk-"));
  execFileSync("mount", ["-t", "tmpfs", "-o", "size=32m", "tmpfs", disk]);
  onTestFinished(() => {
    execFileSync("umount", ["--lazy", disk]);
    rmSync(disk, { recursive: true });
  });
  const filler = join(disk, "filler");
  const fill = () => spawnSync("dd", ["if=/dev/zero", `of=${filler}`, "bs=64k"]);
  // The free space is always reported wrongly, as it is under a user's quota.
  const storage = openLmdbStorage({ directory: disk, freeDiskBytes: () => 2 ** 40 });
  const table = storage.table("t");
  const value = new Uint8Array(3_000_000).fill(7);

  storage.write(() => table.put(utf8("first"), value));
  fill();
  await expect(storage.flush()).rejects.toMatchObject({ code: "disk.full" });
  await expect(storage.defragment?.()).rejects.toMatchObject({ code: "storage.defragment-failed" });
  expect(table.get(utf8("first"))?.length).toBe(value.length);
  rmSync(filler);
  await storage.flush();

  // A commit settles the deferred changes again after it has made room, right before lmdb writes.
  let settlings = 0;
  storage.defer({ bytes: 0, settle: () => void (++settlings === 2 && fill()) });
  storage.write(() => table.put(utf8("second"), value));
  await storage.flush();
  expect(settlings).toBe(2);
  await storage.close();
  const reopened = openLmdbStorage({ directory: disk });
  const rows = [...reopened.table("t").range(utf8(""), undefined)];
  expect(rows.map((row) => Buffer.compare(row.value, value))).toEqual([0, 0]);
  await reopened.close();
});

test("a writer that heeds the pressure deletes rows with far less room than one commit of them needs", async () => {
  const directory = mkdtempSync(join(tmpdir(), "full-disk-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const fileBytes = (): number => statSync(join(directory, "data.mdb")).size;
  const keys = Array.from({ length: 4_000 }, (_, i) => utf8(String(i).padStart(4, "0")));
  const filled = openLmdbStorage({ directory });
  for (const key of keys) filled.write(() => filled.table("t").put(key, new Uint8Array(1_500)));
  await filled.close();

  const diskBytes = fileBytes() + 6_000_000;
  const storage = openLmdbStorage({ directory, freeDiskBytes: () => diskBytes - fileBytes() });
  const table = storage.table("t");
  for (const key of keys) {
    if (storage.pressure !== "low") await storage.flush();
    storage.write(() => table.delete(key));
  }
  await storage.flush();
  expect(storage.size().usedBytes).toBeLessThan(100_000);
  await storage.close();
});

test("a commit waits for its barrier, and keeps its changes if that refuses", async () => {
  const directory = mkdtempSync(join(tmpdir(), "barrier-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const storage = openLmdbStorage({ directory });
  const table = storage.table("t");
  let mayCommit = false;
  storage.commitAfter(async () => mayCommit);
  storage.write(() => table.put(utf8("kept"), utf8("1")));
  await expect(storage.flush()).rejects.toMatchObject({ code: "disk.full" });
  mayCommit = true;
  await storage.flush();

  mayCommit = false;
  storage.write(() => table.put(utf8("not in the log"), utf8("2")));
  await storage.close();
  const reopened = openLmdbStorage({ directory });
  expect([...reopened.table("t").range(utf8(""), undefined)].map(({ key }) => key)).toEqual([utf8("kept")]);
  await reopened.close();
});
