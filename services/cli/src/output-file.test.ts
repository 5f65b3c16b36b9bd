// Proves that a command's output replaces only an empty file, or one of its own kind.
import { mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import { gzipSync } from "node:zlib";
import { afterAll, expect, test } from "vitest";
import { readExport, writeExport } from "./history/export-file.ts";

const directory = mkdtempSync(join(tmpdir(), "keelson-output-"));
afterAll(() => rmSync(directory, { recursive: true }));

const exportTo = (path: string, revision = 1): Promise<void> => writeExport(path, revision, Readable.from([]));

test.each([
  ["passphrase", Buffer.from("correct horse\n")],
  ["dump.sql.gz", gzipSync("select 1")],
])("an export leaves %s as it is", async (name, contents) => {
  const path = join(directory, name);
  writeFileSync(path, contents);
  await expect(exportTo(path)).rejects.toMatchObject({ code: "cli.file-exists" });
  expect(readFileSync(path)).toEqual(contents);
});

test("an export replaces an empty file and another export, but no link", async () => {
  const path = join(directory, "history.jsonl.gz");
  writeFileSync(path, "");
  await exportTo(path, 1);
  await exportTo(path, 2);
  expect((await readExport(path)).revision).toBe(2);
  symlinkSync(path, join(directory, "link"));
  await expect(exportTo(join(directory, "link"))).rejects.toThrow("is not a regular file");
});
