// Proves that the checker of mirrors finds each way in which a mirror can be wrong, and nothing in a right one.
import type { JsonObject } from "@keelson/api";
import type { FeedEvent } from "@keelson/change-feed/events";
import { expect, test } from "vitest";
import { differences, MirrorState } from "../../../chaos/checkers/mirrors.ts";

const map = (name: string, version: number, text = ""): JsonObject => ({
  metadata: { name, resourceVersion: String(version) },
  data: { text },
});

test.for<[JsonObject[], string[]]>([
  [[map("a", 1)], []],
  [[], ["a has version none instead of 1"]],
  [[map("a", 1), map("b", 2)], ["b has version 2 instead of none"]],
  [[map("a", 0)], ["a has version 0 instead of 1"]],
  [[map("a", 1, "torn")], ["a has other data"]],
])("a mirror of %j", ([mirrored, expected]) => {
  expect(differences(mirrored, [map("a", 1)])).toEqual(expected);
});

test.for<[versions: number[], violations: number]>([
  [[1, 2, 3], 0],
  [[1, 3], 1],
  [[1, 2, 2], 1],
])("the changes %j have %i violations", ([versions, count]) => {
  const state = new MirrorState();
  for (const revision of versions) {
    const before = revision === 1 ? undefined : map("a", revision - 1);
    const event = {
      type: before ? "update" : "create",
      revision,
      ref: { name: "a" },
      before,
      after: map("a", revision),
    };
    state.apply(event as FeedEvent<JsonObject>);
  }
  expect(state.violations).toHaveLength(count);
});
