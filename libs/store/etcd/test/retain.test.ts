// Proves that compacted revisions stay readable, also after a restart, until the sweep is allowed to remove them.
import { mvccpb } from "@keelson/wire";
import { text } from "@keelson/base";
import { expect, test } from "vitest";
import { createStoreState } from "../src/mod.ts";
import { Harness, key, rangeRequest } from "./harness.ts";

test("the sweep stops at the revision to retain", async () => {
  const harness = new Harness();
  for (let revision = 2; revision <= 20; revision++) {
    harness.put("a", `at ${revision}`);
    await harness.state.flush();
  }
  harness.apply({ compaction: { revision: 18 } });
  harness.state.retainFrom(7);
  expect(harness.state.sweep(1_000)).toBe(false);
  await harness.state.flush();

  const state = createStoreState({ storage: harness.storage });
  expect([state.retainedRevision, state.compactedRevision]).toEqual([7, 18]);
  expect(state.scanRevisions(8, 2).map(({ revision }) => revision)).toEqual([8, 9]);
  const pinned = state.pinRetained(7);
  state.sweep(1_000);
  const read = pinned.range(rangeRequest({ key: key("a") }));
  expect(read.ok && read.value.kvs.map((kv) => text(mvccpb.KeyValue.decode(kv).value))).toEqual(["at 7"]);
  pinned.release();
  state.sweep(1_000);
  expect(state.retainedRevision).toBe(18);
});
