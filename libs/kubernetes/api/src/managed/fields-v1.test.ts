// Tests that field sets share equal subtrees, and only those.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { readFieldsV1, writeFieldsV1 } from "./fields-v1.ts";

const again = (json: unknown) => writeFieldsV1(readFieldsV1(json));

test("pods with different addresses share the rest", () => {
  const [a, b] = ["10.0.0.1", "10.0.0.2"].map((ip) =>
    again({ "f:labels": { ".": {}, "f:app": {} }, "f:podIPs": { [`k:{"ip":"${ip}"}`]: { "f:ip": {} } } }),
  );
  expect(a?.["f:labels"]).toBe(b?.["f:labels"]);
  expect(a?.["f:podIPs"]).not.toEqual(b?.["f:podIPs"]);
});

test("every set comes back as it was, among very many that look alike", async () => {
  const element = fc.constantFrom("f:a", "f:b", "f:a0 3 f:b", "v:1", `f:${"long".repeat(200)}`);
  const tree = (depth: number): fc.Arbitrary<object> =>
    depth === 0
      ? fc.constant({})
      : fc
          .tuple(fc.dictionary(element, tree(depth - 1), { maxKeys: 3 }), fc.boolean())
          .map(([children, self]) => (self && Object.keys(children).length > 0 ? { ".": {}, ...children } : children));
  await fc.assert(
    fc.property(tree(3), (json) => {
      expect(again(json)).toEqual(json);
    }),
    { seed: 1, numRuns: 1_000 },
  );
});
