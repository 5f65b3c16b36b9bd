// Proves that resetting the only control plane does not end a cluster that another one is joining.
import { expect, test } from "vitest";
import type { Member } from "../facts.ts";
import { firstGeneration } from "../generation.ts";
import type { MachineSettings } from "../settings.ts";
import { type LeaveFacts, planReset } from "./leave.ts";

function withLearner(learner: Partial<Member>, hasQuorum = true): LeaveFacts {
  const settings = { name: "cp-1", role: "control-plane", cluster: { storeToken: "t" } } as MachineSettings;
  const members = [
    { id: "1", name: "cp-1", address: "10.0.0.1", isLearner: false, isUp: true },
    { id: "2", name: "cp-2", address: "10.0.0.2", isLearner: true, isUp: true, ...learner },
  ];
  return {
    machine: { settings, isRunning: true, memberId: "1", otherControlPlanes: [], newestGeneration: firstGeneration },
    store: { hasQuorum, members },
    node: undefined,
    nodeDeletionProblem: undefined,
  };
}

test.each([
  ["cp-2", {}],
  ["10.0.0.2", { name: "" }],
])("the reset is rejected while the learner %s runs", (name, learner) => {
  expect(planReset(withLearner(learner), false)).toEqual({
    code: "machine.not-now",
    reason: expect.stringContaining(`${name} is still joining`),
  });
});

test.each([
  ["the reset is forced", withLearner({}), true],
  ["the learner is down", withLearner({ isUp: false }), false],
  ["the learner is store-only", withLearner({ isStoreOnly: true }), false],
  ["no quorum can promote the learner", withLearner({}, false), false],
])("the cluster ends if %s", (_, facts, force) => {
  expect(planReset(facts, force)).toMatchObject({ steps: expect.arrayContaining([{ kind: "wipe" }]) });
});
