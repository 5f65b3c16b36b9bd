// Proves which rollouts are rejected before anything changes, and how a store-only machine is treated. The simulator runs the rest.
import { expect, test } from "vitest";
import { isEarlierVersion } from "../release.ts";
import { type ListedMachine, type Observed, planRollout } from "./plan-rollout.ts";
import type { MachineState, Rollout } from "./rollout.ts";

const change = { kind: "upgrade", version: "0.10.0", digests: { amd64: "new" } } as const;
const rollout: Rollout = { id: "1", change, direction: "forward", begun: [] };

function machine(name: string, state: Partial<MachineState> | string = {}): Observed<ListedMachine> {
  const usual = { version: "0.9.0", architecture: "amd64", isDone: false, failing: [] };
  return {
    name,
    address: name,
    hasNode: name !== "store",
    hasStoreMember: name !== "worker",
    isStoreLeader: name === "leader",
    remedy: "Upgrade it by hand",
    state: typeof state === "string" ? state : { ...usual, ...state },
  };
}

function plan(machines: readonly Observed<ListedMachine>[], { down = "", allowsDowngrade = false } = {}): string {
  const members = down === "" ? [] : [{ id: "1", name: down, address: down, isLearner: false, isUp: false }];
  const planned = planRollout({ rollout, machines, members }, { drains: true, allowsDowngrade, ownName: "cp-1" });
  if ("reason" in planned) return planned.reason;
  return planned
    .flatMap((step) => ("machine" in step && step.kind !== "prepare" ? `${step.kind} ${step.machine.name}` : []))
    .join(", ");
}

test("a store-only machine is not drained, and the leader is the last member", () => {
  expect(plan(["worker", "leader", "store"].map((name) => machine(name)))).toBe(
    "apply store, drain leader, apply leader, uncordon leader, drain worker, apply worker, uncordon worker",
  );
});

test("machines that cannot take part are named with their remedy", () => {
  expect(plan([machine("leader"), machine("worker", "no answer")])).toContain("worker: no answer. Upgrade it by hand");
  expect(plan([machine("worker", { architecture: "arm64" })])).toContain("worker: add a --package for arm64");
});

test("a member that is down and skipped blocks other members, but not workers", () => {
  expect(plan([machine("leader")], { down: "store" })).toContain("store is down");
  expect(plan([machine("leader", { isDone: true }), machine("worker")], { down: "store" })).toContain("apply worker");
});

test("a downgrade has to be asked for", () => {
  const later = [machine("worker", { version: "1.0.0" })];
  expect(plan(later)).toContain("--allow-downgrade");
  expect(plan(later, { allowsDowngrade: true })).toContain("apply worker");
  expect([isEarlierVersion("1.0.0-rc.1", "1.0.0"), isEarlierVersion("1.0.0", "1.0.0")]).toEqual([true, false]);
});
