// Proves that taking back all edits of a change restores the earlier object, and that later edits of other fields stay.
import type { JsonObject, JsonValue } from "@keelson/api";
import { createPrng, type Prng } from "@keelson/base";
import { fieldChanges } from "@keelson/history";
import { expect, it } from "vitest";
import { editsOf, takeBack } from "./edits.ts";

/** A field has the same type in every version. Maps and lists are never empty, as in stored objects. */
function randomObject(prng: Prng, depth = 0): JsonObject {
  const some = ["a", "b", "c"].filter((name) => name === "a" || prng.chance(0.5));
  const optional: Record<string, () => JsonValue> = {
    words: () => some,
    ...(depth < 2 && {
      map: () => randomObject(prng, depth + 1),
      items: () => some.map((name) => ({ name, ...randomObject(prng, depth + 1) })),
      rules: () => some.map(() => randomObject(prng, depth + 1)),
    }),
  };
  const fields = Object.entries(optional).filter(() => prng.chance(0.6));
  return { count: prng.below(3), ...Object.fromEntries(fields.map(([name, make]) => [name, make()])) };
}

it("taking back every edit gives the earlier version", () => {
  const prng = createPrng("edits");
  for (let run = 0; run < 100; run++) {
    const [before, after] = [randomObject(prng), randomObject(prng)];
    expect(fieldChanges(editsOf(before, after).reduce<JsonObject | undefined>(takeBack, after), before)).toEqual([]);
  }
});

it("leaves a field that was overwritten since, and the neighbors of one that it removes", () => {
  const edits = editsOf({ image: "a" }, { image: "b", labels: { added: "x" } });
  const now = { image: "c", labels: { added: "x", later: "y" } };
  expect(edits.reduce<JsonObject | undefined>(takeBack, now)).toEqual({ image: "c", labels: { later: "y" } });
});
