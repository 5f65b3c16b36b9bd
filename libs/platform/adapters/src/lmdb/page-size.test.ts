// Proves that a commit stays within the space reserved for it when pages are large, as they can be on arm64.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { utf8 } from "@keelson/base";
import { open } from "lmdb";
import { expect, onTestFinished, test, vi } from "vitest";
import { FileReserve } from "./file-reserve.ts";
import { openLmdbStorage } from "./lmdb-storage.ts";

test("changes that are spread over pages of 64 KiB", async () => {
  const directory = mkdtempSync(join(tmpdir(), "keelson-pages-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  await open({ path: directory, pageSize: 65_536 }).close();
  const putEvery = async (stride: number): Promise<number> => {
    const storage = openLmdbStorage({ directory });
    const table = storage.table("rows");
    storage.write(() => {
      for (let i = 0; i < 20_000; i += stride) table.put(utf8(String(1e6 + i)), new Uint8Array(400).fill(stride));
    });
    await storage.flush();
    const { totalBytes } = storage.size();
    await storage.close();
    return totalBytes;
  };
  await putEvery(1);
  using extensions = vi.spyOn(FileReserve.prototype, "extendTo");
  expect(await putEvery(200)).toBeLessThanOrEqual(extensions.mock.lastCall?.[0] ?? 0);
});
