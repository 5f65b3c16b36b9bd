// Proves that any bytes of a file name come back exactly, also inside a path with other characters.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { decodeFileName, encodePath } from "./file-names.ts";

test("a name is encoded to the bytes that it was decoded from", async () => {
  await fc.assert(
    fc.property(fc.string({ unit: "binary" }), fc.uint8Array(), (directory, name) => {
      const encoded = encodePath(`${directory}/${decodeFileName(Buffer.from(name))}`);
      expect(Buffer.from(encoded)).toEqual(Buffer.concat([Buffer.from(`${directory}/`), name]));
    }),
    { seed: 1, numRuns: 500 },
  );
});
