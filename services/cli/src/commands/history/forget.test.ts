// Proves that the answer to forget's question does not cover what has come about while the question was open.
import type { ErasurePlan } from "@keelson/history/erasure";
import { expect, test } from "vitest";
import { requireNothingMore } from "./forget.ts";

const copy = { machine: "cp-1", path: "/var/lib/keelson/before-rollout.db", atMs: 1 };
const shown: ErasurePlan = {
  ...{ object: "secret/db", exists: true, owned: {}, pods: 0, formerRevisions: [] },
  ...{ safetyCopies: [copy], backups: [], copies: [], isComplete: true, hasAllOwned: true },
};

test.for<readonly [string, Partial<ErasurePlan>]>([
  ["before-rollout.db on cp-1", { safetyCopies: [{ ...copy, atMs: 2 }] }],
  ["before-rollout.db on cp-2", { safetyCopies: [copy, { ...copy, machine: "cp-2" }] }],
  ["the last version of secret/db", { exists: false }],
])("it refuses to erase %s unseen", ([named, change]) => {
  expect(() => requireNothingMore(shown, { ...shown, ...change })).toThrow(named);
});

test.for<Partial<ErasurePlan>>([{}, { safetyCopies: [] }, { pods: 3 }])("it goes on after %j", (change) => {
  expect(() => requireNothingMore(shown, { ...structuredClone(shown), ...change })).not.toThrow();
});
