// The suite's own requirements on a cluster.
import assert from "node:assert/strict";
import type { Tests } from "../framework/suite.ts";

export const tests: Tests = {
  "Conformance Tests should have at least two untainted nodes": async ({ nodes }) => {
    const untainted = nodes.filter(({ spec }) => !spec?.taints?.some(({ effect }) => effect !== "PreferNoSchedule"));
    assert.ok(untainted.length >= 2, `there are ${untainted.length}`);
  },
};
