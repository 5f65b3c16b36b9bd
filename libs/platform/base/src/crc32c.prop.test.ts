// Proves that a CRC which is derived from another seed's equals the one that is computed from the bytes.
import { expect, test } from "vitest";
import { crc32c, crc32cAgain } from "./crc32c.ts";
import { createPrng } from "./prng.ts";

test("any length, and any two seeds", () => {
  const prng = createPrng(1);
  const all = new Uint8Array(2 ** 24 + 300);
  for (let at = 0; at < all.length; at += 1 + (at >> 10)) all[at] = prng.below(256);
  const lengths = [0, 255, 256, 65_535, 65_536, all.length, ...Array.from({ length: 200 }, () => prng.below(100_000))];
  for (const length of lengths) {
    const bytes = all.subarray(0, length);
    const seed = prng.below(2 ** 32);
    const knownSeed = prng.below(2 ** 32);
    expect(crc32cAgain(bytes, seed, { seed: knownSeed, crc: crc32c(bytes, knownSeed) })).toBe(crc32c(bytes, seed));
  }
});
