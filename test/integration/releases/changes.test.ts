// Tests that the table of upstream's changes names tests that exist, and agrees with what --feature-gates says.
import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { parseFeatureGates } from "../../../services/apiserver/src/flags/feature-gates.ts";
import { type Change, changes } from "./changes.ts";

it("each change that is built names a test that exists", () => {
  const lacking = changes.built.filter(
    ({ test: [file, name] }) =>
      name === "" || !readFileSync(new URL(`../../../${file}`, import.meta.url), "utf8").includes(name),
  );
  expect(lacking).toEqual([]);
});

it("turning a gate on gets a warning if its feature is missing, and none if it is built", () => {
  const gatesOf = (rows: readonly Change[]): readonly string[] => rows.flatMap(({ source }) => source.gate ?? []);
  const isWarnedAbout = (gate: string): boolean => {
    const warnings: string[] = [];
    parseFeatureGates([`${gate}=true`], { problems: [], warnings });
    return warnings.length > 0;
  };
  expect(gatesOf(changes.built).filter(isWarnedAbout)).toEqual([]);
  expect(gatesOf(changes.missing).filter(isWarnedAbout)).toEqual(gatesOf(changes.missing));
});
