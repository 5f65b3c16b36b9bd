// What a message costs in memory while it is written.
import { expect, test } from "vitest";
import { ByteWriter } from "./byte-writer.ts";

test("a long value and the fields behind it take memory once", () => {
  const writer = new ByteWriter();
  writer.bytes(new Uint8Array(1_000_000));
  writer.uint32(7);
  writer.bytes(new Uint8Array(100));
  const message = writer.finish();
  expect(message.length).toBe(1_000_000 + 3 + 1 + 1 + 100);
  expect(message.buffer.byteLength).toBeLessThan(1_010_000);
});
