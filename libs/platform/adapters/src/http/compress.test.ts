// Proves that a body is compressed as it is produced, and that production stops when the reader does.
import { gunzipSync } from "node:zlib";
import { concatBytes, text, utf8 } from "@keelson/base";
import { expect, it } from "vitest";
import { compressGzipPieces } from "./compress.ts";

it("pieces come out in gzip form", async () => {
  const packed: Uint8Array[] = [];
  async function* pieces(): AsyncGenerator<Uint8Array> {
    for (let index = 0; index < 100; index++) yield utf8(`line ${index}\n`);
  }
  for await (const piece of compressGzipPieces(pieces())) packed.push(piece);
  const lines = text(gunzipSync(concatBytes(packed))).split("\n");
  expect([lines.length, lines[99]]).toEqual([101, "line 99"]);
});

it("a reader that leaves ends the making", async () => {
  let made = 0;
  let isOver = false;
  async function* pieces(): AsyncGenerator<Uint8Array> {
    try {
      for (; made < 10_000; made++) yield new Uint8Array(100_000).map((_, index) => (index * 31 + made) % 251);
    } finally {
      isOver = true;
    }
  }
  for await (const piece of compressGzipPieces(pieces())) if (piece.length > 0) break;
  await expect.poll(() => isOver).toBe(true);
  expect(made).toBeLessThan(1_000);
});
