// Tests that paths are joined as `node:path` joins them, apart from trailing slashes.
import { posix } from "node:path";
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { joinPaths } from "./join-paths.ts";

it("agrees with node:path", async () => {
  const path = fc
    .array(fc.constantFrom("a", "b", ".", "..", "/", "/"), { maxLength: 8 })
    .map((parts) => parts.join(""));
  await fc.assert(
    fc.property(fc.array(path, { maxLength: 3 }), (paths) => {
      expect(joinPaths(...paths)).toBe(posix.join(...paths).replace(/(?<=.)\/$/, ""));
    }),
    { seed: 1, numRuns: 2_000 },
  );
});
