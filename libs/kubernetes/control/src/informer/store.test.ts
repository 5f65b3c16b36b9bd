// Proves that an informer's store remembers recent deletions only.
import { expect, test } from "vitest";
import { tombstoneAgeMs } from "./limits.ts";
import { ObjectStore } from "./store.ts";

test("a deletion expires the old tombstones", () => {
  let nowMs = 0;
  const store = new ObjectStore(() => nowMs);
  const uids = ["old", "recent", "new"];
  for (const uid of uids) {
    store.put("a", { metadata: { name: "a", uid } }, { revision: 1 });
    store.delete("a", { revision: 2 });
    nowMs += tombstoneAgeMs;
  }
  expect(uids.filter((uid) => store.gone(uid))).toEqual(["recent", "new"]);
});
