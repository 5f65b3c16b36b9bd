// Members with and without the native checksum must agree on every WAL record and state hash.
import { createHash } from "node:crypto";
import { crc32c } from "@keelson/base";
import { expect, test } from "vitest";
import { useNativeCrc32c } from "./native-crc32c.ts";

test("the native checksum equals the portable one for every length, alignment and sign of the seed", () => {
  const bytes = createHash("shake128", { outputLength: 70_000 }).digest();
  const lengths = [...Array.from({ length: 1_100 }, (_, length) => length), 4_096, 24_577, 65_536];
  const sums = () =>
    lengths.flatMap((length) => {
      const start = length % 9;
      return [
        crc32c(bytes, bytes.readUInt32LE(length), start, start + length),
        crc32c(bytes.subarray(start, start + length), bytes.readInt32LE(length)),
      ];
    });
  const portable = sums();
  useNativeCrc32c();
  expect(sums()).toEqual(portable);
});
