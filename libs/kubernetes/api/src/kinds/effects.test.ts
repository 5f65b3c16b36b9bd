// Tests that every built-in kind has an entry that says which component acts on it, or why none does.
import { expect, it } from "vitest";
import { resourceId } from "../plan/resource-type.ts";
import { builtinKinds } from "./builtin-kinds.ts";
import { effectOf, effectWarning } from "./effects.ts";

it("no kind is forgotten: who acts on its objects stands in effects.ts", () => {
  expect(builtinKinds.all.filter((kind) => effectOf(kind) === undefined).map(resourceId)).toEqual([]);
});

it("no kind is without an effect", () => {
  expect(builtinKinds.all.flatMap((kind) => effectWarning(kind) ?? [])).toEqual([]);
});
