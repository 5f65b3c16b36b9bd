// Proves that a difference gives back exactly its target, and that typical edits get a short one.
import fc from "fast-check";
import { expect, test } from "vitest";
import { must, utf8 } from "@keelson/base";
import { applyDelta } from "../delta.ts";
import { encodeDelta } from "./value-delta.ts";

const edit = fc.record({ at: fc.nat(3_000), removed: fc.nat(12), inserted: fc.array(fc.nat(3), { maxLength: 12 }) });

test("any edits of any bytes come back", () => {
  let encoded = 0;
  const bytes = fc.array(fc.nat(3), { maxLength: 3_000, size: "large" });
  fc.assert(
    fc.property(bytes, fc.array(edit, { maxLength: 6 }), (before, edits) => {
      const after = edits.reduce(
        (all, { at, removed, inserted }) => all.toSpliced(at % (all.length + 1), removed, ...inserted),
        before,
      );
      const [base, target] = [Uint8Array.from(before), Uint8Array.from(after)];
      const delta = encodeDelta(base, target);
      if (delta === undefined) return;
      encoded++;
      expect(Buffer.compare(applyDelta(base, delta), target)).toBe(0);
    }),
    { numRuns: 400, seed: 1 },
  );
  expect(encoded).toBeGreaterThan(50);
});

test("edits in place and one change of length take a few bytes each", () => {
  const text = (...fields: string[]): Uint8Array => utf8(fields.join("the same long text between the fields"));
  const delta = encodeDelta(text("1", "ab", "x", "2", ""), text("3", "cd", "longer", "4", ""));
  expect(must(delta, "the texts are similar").length).toBeLessThan(30);
  expect(encodeDelta(utf8("a".repeat(100)), utf8("b".repeat(100)))).toBeUndefined();
});
