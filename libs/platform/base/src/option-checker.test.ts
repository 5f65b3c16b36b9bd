// Proves that an unknown, misplaced or empty option is never passed over in silence.
import { expect, test } from "vitest";
import { createOptionChecker } from "./option-checker.ts";

const rules = {
  known: ["kinds", "signal"],
  rejected: { guard: "only writes take a guard" },
  whenEmpty: { kinds: "all kinds are followed" },
};

function warningsFor(...calls: readonly unknown[]): string[] {
  const warnings: string[] = [];
  const check = createOptionChecker((message) => warnings.push(message));
  for (const options of calls) check("follow", options, rules);
  return warnings;
}

test("right options get no warning", () => {
  expect(warningsFor(undefined, {}, { kinds: ["Pod"], signal: undefined })).toEqual([]);
});

test("an unknown option gets one warning, which names the one that was meant", () => {
  expect(warningsFor({ kind: "Pod" }, { kind: "Node" }, { constructor: 1 })).toEqual([
    'follow ignores the unknown option "kind". Did you mean "kinds"?',
    'follow ignores the unknown option "constructor". Its options are: kinds, signal',
  ]);
});

test.for([[undefined], [null], [""], [" "], [[]], [{}], [{ a: undefined }], [Number.NaN]])("%o is empty", ([kinds]) => {
  expect(warningsFor({ kinds })).toEqual([expect.stringContaining("is empty, so all kinds are followed")]);
});

test("a misplaced option is rejected", () => {
  expect(() => warningsFor({ guard: {} })).toThrow('follow has no option "guard": only writes take a guard');
});

test.for([[null], [5], ["Pod"], [["Pod"]], [new Map()], [Promise.resolve({})]])(
  "%o is no options object",
  ([options]) => {
    expect(() => warningsFor(options)).toThrow(TypeError);
  },
);
