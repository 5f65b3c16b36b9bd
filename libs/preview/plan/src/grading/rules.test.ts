// Proves that the manual's reference has every rule, under its grade.
import { readFileSync } from "node:fs";
import { expect, test } from "vitest";
import { gradeTitles } from "../grades.ts";
import { rules } from "./rules.ts";

test("the reference lists exactly the rules", () => {
  const page = readFileSync(new URL("../../../../../docs/reference/plan-rules.md", import.meta.url), "utf8");
  const documented = page
    .split(/^## /m)
    .slice(1, -1)
    .flatMap((section) =>
      [...section.matchAll(/(?<=^\|[^|\n]*)`([a-z-]+)`/gm)].map(([, name]) => `${section.split("\n")[0]}: ${name}`),
    );
  const actual = rules.map(({ name, grade, isProof }) => {
    const basis = isProof === true ? ", by proof" : ", on an assumption";
    return `${gradeTitles[grade]}${grade === "harmless" ? basis : ""}: ${name}`;
  });
  expect(documented.sort()).toEqual(actual.sort());
});
