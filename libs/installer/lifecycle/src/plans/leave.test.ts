// Proves that resetting the only control plane does not end a cluster that another one is joining, and which
// resets may erase the last copy of a cluster.
import { expect, test } from "vitest";
import type { Member } from "../facts.ts";
import { firstGeneration } from "../generation.ts";
import type { MachineSettings } from "../settings.ts";
import { type LeaveFacts, mayHoldLastCopy, planReset } from "./leave.ts";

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

test.each<[string, Partial<Member>, boolean]>([
  ["a control plane that runs", { isLearner: false }, false],
  ["a control plane that is down", { isLearner: false, isUp: false }, true],
  ["store-only, without the keys", { isLearner: false, isStoreOnly: true }, true],
  ["still joining", {}, true],
  ["a standby, since the cluster ends until it takes over", { isReplica: true }, true],
])("the other member is %s", (_, other, isLast) => {
  expect(mayHoldLastCopy(withLearner(other))).toBe(isLast);
});

test("a store without settings may be the last copy, and that of a machine which has left is not", () => {
  const facts = withLearner({});
  const withSettings = (settings: MachineSettings | undefined): boolean =>
    mayHoldLastCopy({ ...facts, machine: { ...facts.machine, settings } });
  const left = { ...facts.machine.settings, operation: { kind: "leave", run: "nothing" } } as MachineSettings;
  expect([withSettings(undefined), withSettings(left)]).toEqual([true, false]);
});
