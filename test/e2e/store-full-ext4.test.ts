// Proves that the store's database knows a real, full ext4 file system, which reports free blocks that nobody can write.
import { spawnSync } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { diskSpace, openLmdbStorage } from "@keelson/adapters/store";
import { utf8 } from "@keelson/base";
import { expect, onTestFinished, test } from "vitest";
import { mountLoopDisk } from "./nodes/loop-disk.ts";

test.skipIf(process.getuid?.() !== 0)("a commit waits for space on a full ext4 (needs root)", async () => {
  const home = mkdtempSync(join(tmpdir(), "keelson-full-disk-"));
  const mountPoint = join(home, "disk");
  const disk = mountLoopDisk(join(home, "image"), mountPoint);
  onTestFinished(() => {
    disk.unmount();
    rmSync(home, { recursive: true });
  });
  const storage = openLmdbStorage({ directory: join(mountPoint, "db") });
  const table = storage.table("t");
  const fillers = ["4G", "64M", "1M"].map((size) => ({ size, path: join(mountPoint, size) }));
  for (const { size, path } of fillers) spawnSync("fallocate", ["--length", size, path]);
  expect(diskSpace(mountPoint).freeBytes).toBeLessThan(1024 * 1024);

  storage.write(() => table.put(utf8("large"), new Uint8Array(2 * 1024 * 1024)));
  await expect(storage.flush()).rejects.toMatchObject({ code: "disk.full" });

  for (const { path } of fillers) rmSync(path);
  disk.sync();
  await storage.flush("soon");
  expect(storage.isFull).toBe(false);
  await storage.close();
});
