// Proves that the search of directories sees through each encoding that it claims to.
import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync, zstdCompressSync } from "node:zlib";
import { expect, onTestFinished, test } from "vitest";
import { searchFiles } from "./search-files.ts";

const marker = "Zq7xK2mWv9RtLp4cHs6yBn3d";
/** It repeats a part of the marker, so that compression does not leave that whole. */
const padded = `${btoa(marker).slice(4, 20)} ${btoa(marker)} ${"-".repeat(100)}`;
const embedded = (stream: Buffer): Buffer => Buffer.concat([Buffer.from("header"), stream, Buffer.from("footer")]);

test.each<readonly [string | undefined, string | Buffer]>([
  ["text", `password=${marker}`],
  ["hex", Buffer.from(marker).toString("hex")],
  ...["", "a", "ab"].map((before) => ["base64", btoa(`${before}${marker}!`)] as const),
  ...["", "a", "ab"].map((before) => ["base64 of base64", btoa(`${before}${btoa(`a${marker}`)}`)] as const),
  ["gzip of base64", embedded(gzipSync(padded))],
  ["zstd of base64", embedded(zstdCompressSync(padded))],
  [undefined, btoa("another value of this length")],
])("%s", (expected, contents) => {
  const folder = mkdtempSync(join(tmpdir(), "keelson-search-"));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  writeFileSync(join(folder, "file"), contents);
  const encodings = searchFiles([folder], [marker]).map(({ encoding }) => encoding);
  expect(encodings).toEqual(expected === undefined ? [] : [expected]);
});
