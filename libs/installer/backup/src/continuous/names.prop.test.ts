// Proves that names and headers survive a round trip, that names sort by revision, and that other input is rejected.
import { AppError } from "@keelson/base";
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { metaOf, parseHeader, segmentHeaderOf } from "./headers.ts";
import { type FileName, formatFileName, parseFileName, segmentKinds, storeTag } from "./names.ts";

const runs = { seed: 41, numRuns: 200 };
const revision = fc.maxSafeNat();
const name: fc.Arbitrary<FileName> = fc
  .record({
    timeline: fc.integer({ min: 1, max: 99_999 }),
    store: fc.bigInt(0n, 2n ** 64n - 1n).map(storeTag),
    kind: fc.constantFrom(...segmentKinds, "base", "meta"),
    first: revision,
    last: revision,
    timeMs: fc.integer({ min: 0, max: Date.parse("9999-12-31") }),
    writer: fc.stringMatching(/^[0-9a-f]{8}$/),
  })
  .map((fields) => ({ ...fields, first: Math.min(fields.first, fields.last) }));

test("a name is read as it was written, and sorts by its first revision", async () => {
  await fc.assert(
    fc.property(name, revision, (one, first) => {
      const file = formatFileName(one);
      expect(parseFileName(file)).toEqual({ ...one, file });
      expect(formatFileName({ ...one, first }) < file).toBe(first < one.first);
    }),
    runs,
  );
});

test("an altered name is rejected, or is exactly another name", async () => {
  await fc.assert(
    fc.property(name, fc.nat(100), fc.stringMatching(/^[0-9a-z.\-/\n]{0,2}$/), (one, at, inserted) => {
      const file = formatFileName(one);
      const altered = file.slice(0, at) + inserted + file.slice(at + 1);
      const parsed = parseFileName(altered);
      if (parsed !== undefined) expect([formatFileName(parsed), parsed.first <= parsed.last]).toEqual([altered, true]);
    }),
    runs,
  );
});

test("a header with any other value in a field is accepted whole or called damaged", async () => {
  const parts = [{ first: 2, last: 3, bytes: 9 }];
  const fields = { file: "f", stateHash: 1, leases: { 7: 60 }, meta: "", parts, auth: "", tags: {}, gapAfter: 1 };
  const read = (header: object): unknown => {
    const parsed = parseHeader(JSON.stringify(header), { file: "f", name: "/f" });
    return { file: "f", ...segmentHeaderOf(parsed, { first: 2, last: 3 }, "/f"), ...metaOf(parsed, "/f") };
  };
  expect(read(fields)).toEqual(fields);
  let rejected = 0;
  await fc.assert(
    fc.property(fc.constantFrom(...Object.keys(fields), "manifest"), fc.jsonValue({ maxDepth: 2 }), (field, value) => {
      const header = JSON.parse(JSON.stringify({ ...fields, [field]: value })) as object;
      try {
        expect(read(header)).toEqual(header);
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        expect(error.message).toMatch(/^\/f is (damaged|foreign)/);
        rejected++;
      }
    }),
    runs,
  );
  expect(rejected).toBeGreaterThan(100);
});
