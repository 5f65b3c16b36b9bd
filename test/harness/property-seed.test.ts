// Proves that a property test without a seed of its own gets the same cases in every run.
import fc from "fast-check";
import { expect, test } from "vitest";

test("generators are seeded", () => {
  expect(fc.check(fc.property(fc.nat(), () => true)).seed).toBe(1);
});
