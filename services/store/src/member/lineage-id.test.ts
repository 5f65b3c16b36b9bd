// Proves that members with different IDs all choose the same one, and forget none that a backup may carry.
import { emptyBytes } from "@keelson/base";
import { storepb } from "@keelson/wire";
import { expect, test } from "vitest";
import { mergeLineages } from "./lineage-id.ts";

test.each([
  { ids: ["a", "b", "b"], id: "b", ancestors: ["parent", "a"] },
  { ids: ["c", "a", "b"], id: "a", ancestors: ["parent", "b", "c"] },
])("members with $ids choose $id", ({ ids, ...expected }) => {
  const all = ids.map((id) => ({ ...storepb.Lineage.decode(emptyBytes), id, ancestors: ["parent"] }));
  expect([mergeLineages(all), mergeLineages(all.toReversed())]).toMatchObject([expected, expected]);
});
