// Proves that a segment gives back exactly what it was given, and that every fault in its bytes is named.
import { createPrng } from "@keelson/base";
import { describe, expect, test } from "vitest";
import { edited, ModelStore, noCompression, printed, randomBytes } from "../testing/model-store.ts";
import { decodeSegment, encodeSegment } from "./codec.ts";
import { applyDifference, differenceOf } from "./difference.ts";

const options = { name: "a.seg", clusterId: 2n ** 64n - 3n, compression: noCompression };

function randomSegment(seed: number, size: { readonly revisions: number; readonly keys: number }) {
  const store = new ModelStore();
  store.writeRandomly(createPrng(seed), size);
  const revisions = store.revisions.slice(size.revisions / 2);
  const range = { after: store.revision - revisions.length, last: store.revision };
  return { revisions, range, bytes: encodeSegment(revisions, { ...options, ...range }) };
}

describe("a segment", () => {
  test.each([1, 5, 900])("of %i keys decodes to its revisions", (keys) => {
    const { revisions, range, bytes } = randomSegment(keys, { revisions: 1_400, keys });
    const decoded = decodeSegment(bytes, options);
    expect(printed(decoded.revisions)).toBe(printed(revisions));
    expect(decoded.summary).toMatchObject({ ...range, revisions: 700, lastTimeMs: revisions.at(-1)?.timeMs });
  });

  test("without revisions states a jump", () => {
    const bytes = encodeSegment([], { ...options, after: 7, last: 1e9 + 7 });
    expect(decodeSegment(bytes, options)).toMatchObject({ summary: { last: 1e9 + 7, revisions: 0 }, revisions: [] });
  });

  test("that is cut or changed at any byte, or foreign, is named", () => {
    const { bytes } = randomSegment(1, { revisions: 4, keys: 2 });
    for (let at = 0; at < bytes.length; at++) {
      expect(() => decodeSegment(bytes.subarray(0, at), options)).toThrow("segment a.seg is truncated");
      const changed = bytes.with(at, (bytes[at] ?? 0) ^ 4);
      expect(() => decodeSegment(changed, options)).toThrow(/^segment a.seg is (damaged|truncated)/);
    }
    expect(() => decodeSegment(bytes, { ...options, clusterId: 1n })).toThrow("belongs to cluster fffffffffffffffd");
    expect(() => decodeSegment(bytes.with(7, 2).with(-1, 2), options)).toThrow("has format 2");
  });
});

describe("a difference", () => {
  test("is small for edits anywhere in the value, and gives the value back", () => {
    const random = createPrng(2);
    for (let i = 0; i < 100; i++) {
      const base = randomBytes(random, 1_000 + random.below(2_000));
      const target = edited(random, base);
      const difference = differenceOf(base, target) ?? target;
      // Up to 57 new bytes and 22 of framing, and two stretches between edits that are too short for the hash table.
      expect(difference.length).toBeLessThan(250);
      expect(applyDifference(base, difference).join()).toBe(target.join());
    }
  });

  test("is not made of unrelated values", () => {
    const random = createPrng(3);
    expect(differenceOf(randomBytes(random, 5_000), randomBytes(random, 5_000))).toBeUndefined();
  });
});
