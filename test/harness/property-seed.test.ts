// Proves that a property test without a seed of its own gets the same cases in every run.
import * as fc from "fast-check";
import { expect, test } from "vitest";

test("generators are seeded", async () => {
  await expect(fc.assert(fc.property(fc.nat(), () => false))).rejects.toThrow("seed: 1,");
});
