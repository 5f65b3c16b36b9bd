// Proves that image names are accepted exactly if they follow the grammar of references.
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { imageNameProblem } from "./image-name.ts";

const digest = `sha256:${"a".repeat(64)}`;

test.each([
  "",
  "nginx:",
  "nginx:1:2",
  "a//b",
  "a/",
  "-a",
  "a:-1",
  "a@sha256:0",
  "a b",
  "a:${TAG}",
  "https://a/b",
  "Nginx",
])("%j is invalid", (name) => {
  expect(imageNameProblem(name)).toContain("invalid reference format");
});

test("well-formed names are valid, and none is with a forbidden character", async () => {
  const name = fc
    .tuple(
      fc.constantFrom("", "localhost/", "Example.com:5000/", "[::1]:5000/", "a-b.io/"),
      fc.array(fc.stringMatching(/^[a-z0-9]{1,4}((\.|_|__|-{1,3})[a-z0-9]{1,3})?$/), { minLength: 1, maxLength: 3 }),
      fc.stringMatching(/^(:\w[\w.-]{0,9})?$/),
      fc.constantFrom("", `@${digest}`),
    )
    .map(([registry, path, tag, pin]) => `${registry}${path.join("/")}${tag}${pin}`);
  const property = fc.property(name, fc.nat(), fc.constantFrom(" ", "$", "é", "\n", "?"), (valid, at, forbidden) => {
    expect(imageNameProblem(valid)).toBeUndefined();
    const cut = at % valid.length;
    expect(imageNameProblem(valid.slice(0, cut) + forbidden + valid.slice(cut))).toBeDefined();
  });
  await fc.assert(property, { seed: 28, numRuns: 300 });
});
