// Proves that `encodeU64` gives the bytes of earlier releases, also for numbers that no row has.
import { expect, test } from "vitest";
import { encodeU64 } from "./row-keys.ts";

test.each([
  [2 ** 32 + 258, "0000000100000102"],
  [Number.MAX_SAFE_INTEGER, "001fffffffffffff"],
  [-1, "ffffffffffffffff"],
  [Infinity, "0000000000000000"],
])("%d is encoded as %s", (value, hex) => {
  expect(Buffer.from(encodeU64(value)).toString("hex")).toBe(hex);
});
