// Proves that sharing changes identities only.
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { shareWith } from "./share.ts";

it("shares the equal parts", () => {
  const like = { name: "a", spec: { containers: [{ image: "web" }], nodeName: "n1" } };
  const value = shareWith({ name: "b", spec: { containers: [{ image: "web" }], nodeName: "n2" } }, like);
  expect(value.spec.containers).toBe(like.spec.containers);
  expect(value).toEqual({ name: "b", spec: { containers: [{ image: "web" }], nodeName: "n2" } });
});

it("leaves both values as they were", async () => {
  // Few names and values, so that the two often agree in parts.
  const { json } = fc.letrec((tie) => ({
    json: fc.oneof(
      { maxDepth: 3 },
      fc.constantFrom("1", "null", '"a"'),
      fc.array(tie("json"), { maxLength: 2 }).map((items) => `[${items.join()}]`),
      fc
        .array(fc.tuple(fc.constantFrom("0", "a", "__proto__"), tie("json")), { maxLength: 2 })
        .map((fields) => `{${fields.map(([name, inner]) => `"${name}":${String(inner)}`).join()}}`),
    ),
  }));
  const property = fc.property(json, json, (a, b) => {
    const like: unknown = JSON.parse(b);
    expect(shareWith(JSON.parse(a), like)).toEqual(JSON.parse(a));
    expect(JSON.stringify(like)).toBe(JSON.stringify(JSON.parse(b)));
  });
  await fc.assert(property, { seed: 1, numRuns: 2_000 });
});
