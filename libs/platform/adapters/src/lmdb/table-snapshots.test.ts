// Proves that a snapshot of the tables shows one moment whatever is committed later, and that it expires loudly.
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { must, text, utf8 } from "@keelson/base";
import { expect, onTestFinished, test } from "vitest";
import { openLmdbStorage } from "./lmdb-storage.ts";

async function open() {
  const directory = mkdtempSync(join(tmpdir(), "table-snapshots-"));
  const storage = openLmdbStorage({ directory, freeDiskBytes: () => 8 << 20 });
  onTestFinished(() => storage.close().finally(() => rmSync(directory, { recursive: true })));
  const table = storage.table("t");
  const put = (keys: string, value: string): void =>
    storage.write(() => keys.split("").forEach((key) => table.put(utf8(key), utf8(value))));
  const freeze = () => Iterator.from(must(storage.snapshot?.().tables.get("t"), "the table is open"));
  put("abcd", "1");
  await storage.flush();
  return { storage, table, put, freeze };
}

test("a snapshot has the committed and the uncommitted rows of its moment", async () => {
  const { storage, table, put, freeze } = await open();
  put("be", "2");
  const committing = storage.flush();
  await new Promise((resolve) => setImmediate(resolve));
  put("ef", "3");
  storage.write(() => table.delete(utf8("c")));
  const seen: string[] = [];
  const rows = freeze();
  put("abcdefg", "4");
  await committing;
  for (const { key, value } of rows) {
    seen.push(text(key) + text(value));
    put("abcdefg", `later ${seen.length}`);
    await storage.flush();
  }
  expect(seen).toEqual(["a1", "b2", "d1", "e3", "f3"]);
});

test.each(["growth", "defragment", "close"] as const)("a half-read snapshot expires by %s", async (cause) => {
  const { storage, put, freeze } = await open();
  const rows = freeze();
  rows.next();
  if (cause !== "growth") await storage[cause]?.();
  for (let i = 0; cause === "growth" && i < 16; i++) {
    put("a", "x".repeat(1 << 20));
    await storage.flush();
  }
  expect(() => rows.next()).toThrow("expired");
});
