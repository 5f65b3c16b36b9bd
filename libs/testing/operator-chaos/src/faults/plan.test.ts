// Proves that the first seeds inject every single fault once, and only faults that can happen to this operator.
import { expect, test } from "vitest";
import { classOf, faultClasses, formatFault, formatWrite, stepsOf } from "./fault.ts";
import { createPlan, faultsOfSeed, type Profile } from "./plan.ts";

const secret = { step: 1, verb: "create", resource: "secrets", nth: 1, isConditional: false };
const status = { step: 2, verb: "update", resource: "widgets.example.com/status", nth: 1, isConditional: true };
const profile: Profile = {
  writes: [secret, status],
  changed: [[], ["widgets.example.com", "secrets"], ["widgets.example.com"]],
  listedFromCache: ["widgets.example.com"],
};
const textsOf = (profiles: readonly Profile[]): readonly string[] =>
  createPlan(profiles, faultClasses).singles.map(formatFault);

test("the first seeds have each single fault once, and never two in a step", () => {
  const { singles, firstSeeds } = createPlan([profile], faultClasses);
  expect(firstSeeds.flat().map(formatFault).toSorted()).toEqual(singles.map(formatFault));
  expect(new Set(singles.map(classOf))).toEqual(new Set(faultClasses));
  for (const steps of firstSeeds.map((faults) => faults.map(stepsOf)))
    expect(steps.filter(({ first }, at) => first <= (steps[at - 1]?.last ?? -1))).toEqual([]);
});

test("each write is followed by a kill, and only a conditional one meets a conflict", () => {
  expect(textsOf([profile]).filter((text) => /^(?:kill|conflict)/.test(text))).toEqual([
    "conflict:2:update:widgets.example.com/status:1",
    "kill:1:create:secrets:1",
    "kill:2:update:widgets.example.com/status:1",
  ]);
});

test("a write that depends on timing gets no fault", () => {
  expect(textsOf([profile, { ...profile, writes: [secret] }]).filter((text) => text.includes("status"))).toEqual([]);
});

test("only what the operator lists from a cache can be stale", () => {
  expect(textsOf([profile])).toContain("stale:1-2:widgets.example.com");
  expect(textsOf([profile])).toContain("stale-reconciled:1-2:widgets.example.com");
  expect(textsOf([profile])).not.toContain("stale:1-1:secrets");
  expect(textsOf([{ ...profile, listedFromCache: [] }]).filter((text) => text.startsWith("stale"))).toEqual([]);
});

test("a seed does not depend on the order in which things were seen", () => {
  const reordered = { ...profile, writes: [status, secret], changed: profile.changed.map((all) => all.toReversed()) };
  const [one, other] = [createPlan([profile], faultClasses), createPlan([reordered], faultClasses)];
  for (let seed = 1; seed <= 60; seed++) expect(faultsOfSeed(other, seed)).toEqual(faultsOfSeed(one, seed));
});

test("later seeds combine faults of the chosen classes, at most one for each write", () => {
  const plan = createPlan([profile], ["kill", "conflict", "lag"]);
  const seeds = Array.from({ length: 100 }, (_, index) => faultsOfSeed(plan, 1_000 + index));
  expect(new Set(seeds.flat().map(classOf))).toEqual(new Set(["kill", "conflict", "lag"]));
  expect(seeds.filter((faults) => faults.length > 2).length).toBeGreaterThan(10);
  for (const writes of seeds.map((faults) =>
    faults.flatMap((fault) => ("write" in fault ? formatWrite(fault.write) : [])),
  ))
    expect(new Set(writes).size).toBe(writes.length);
});
