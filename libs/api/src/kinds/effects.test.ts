// Tests that every built-in kind has an entry that says which component acts on it, or why none does.
import { expect, it } from "vitest";
import { qualifiedResource } from "../object/kube-object.ts";
import { builtinKinds } from "./builtin-kinds.ts";
import { effectOf, effectWarning } from "./effects.ts";

it("no kind is forgotten: who acts on its objects stands in effects.ts", () => {
  expect(builtinKinds.all.filter((kind) => effectOf(kind) === undefined).map(qualifiedResource)).toEqual([]);
});

it("says of kinds without an effect what is missing", () => {
  const kindOf = (resource: string) => builtinKinds.byResource("storage.k8s.io", "v1", resource);
  const driver = builtinKinds.byResource("resource.k8s.io", "v1", "deviceclasses");
  expect(driver === undefined ? "" : effectWarning(driver)).toMatch(
    /^deviceclasses\.resource\.k8s\.io: this DeviceClass is stored/,
  );
  const storageClass = kindOf("storageclasses");
  expect(storageClass === undefined ? "" : effectWarning(storageClass)).toBeUndefined();
});
