// Proves that an unknown, misplaced or empty option is a TypeError that names it.
import { expect, test } from "vitest";
import { checkOptions } from "./option-checker.ts";

const rules = {
  known: ["kinds", "signal"],
  misplaced: { guard: "Only writes take a guard" },
  whenEmpty: { kinds: "all kinds are followed" },
};

const checking = (options: unknown) => (): void => checkOptions("follow", options, rules);

test.for([[undefined], [{}], [{ kinds: ["Pod"], signal: undefined }]])("%o is accepted", ([options]) => {
  expect(checking(options)).not.toThrow();
});

test.for<readonly [object, string]>([
  [{ kind: "Pod" }, 'follow has no option "kind". Did you mean "kinds"?'],
  [{ kind: undefined }, 'follow has no option "kind". Did you mean "kinds"?'],
  [{ constructor: 1 }, 'follow has no option "constructor". Its options are: kinds, signal'],
  [{ guard: {} }, 'follow has no option "guard". Only writes take a guard'],
])("%o is unknown", ([options, message]) => {
  expect(checking(options)).toThrow(new TypeError(message));
});

test.for([[undefined], [null], [""], [" "], [[]], [{}], [{ a: undefined }], [Number.NaN]])("%o is empty", ([kinds]) => {
  expect(checking({ kinds })).toThrow(TypeError);
  expect(checking({ kinds })).toThrow("is empty, which would mean that all kinds are followed");
});

test.for([[null], [5], ["Pod"], [["Pod"]], [new Map()], [Promise.resolve({})]])(
  "%o is no options object",
  ([options]) => {
    expect(checking(options)).toThrow(TypeError);
  },
);
