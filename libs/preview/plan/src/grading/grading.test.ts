// Proves that every rule has a case, and that a plan fails safe: without any one rule, what it claimed is not known.
import { expect, test } from "vitest";
import { applicationCases } from "../../testing/application-cases.ts";
import { rawCharts } from "../../testing/gitops.ts";
import { changeOf, startMemoryCluster } from "../../testing/mod.ts";
import { nearMisses } from "../../testing/near-misses.ts";
import { ruleCases, ruleCluster } from "../../testing/rule-cases.ts";
import { findingsOf } from "../findings/findings.ts";
import { workloadsOf } from "../findings/workloads.ts";
import { worstGrade } from "../grades.ts";
import { scenarioOf } from "../plan.ts";
import { simulate } from "../simulation/simulate.ts";
import { nameOf } from "../wording.ts";
import { concerns, type Graded, graderOf } from "./grade.ts";
import { rules } from "./rules.ts";

const common = await startMemoryCluster(ruleCluster);
const cases = [...ruleCases, ...applicationCases];

const lineOf = ({ difference, grade, reason, message }: Graded): string =>
  `${grade} ${reason}: ${nameOf(difference.ref)} ${message}`;

test("every rule has a name of its own, and a case", () => {
  const named = new Set(cases.flatMap(([, , names]) => names.split(" ")));
  expect(rules.map(({ name }) => name).sort()).toEqual([...named].sort());
});

test("every harmless rule has a near miss, and is either a proof or has an assumption", () => {
  const harmless = rules.filter(({ grade }) => grade === "harmless");
  const missed = cases.flatMap(([title]) => Object.keys(nearMisses[title] ?? {}));
  expect(missed.sort()).toEqual(harmless.map(({ name }) => name).sort());
  expect(harmless.filter(({ assumption, isProof = false }) => isProof === (assumption !== undefined))).toEqual([]);
});

test.for(cases)(
  "%s is graded %s, and not known without any one of its rules",
  async ([title, grade, names, edit, own]) => {
    const { send, clock } = own === undefined ? common : await startMemoryCluster(own);
    const scenario = await scenarioOf(changeOf(edit, own ?? ruleCluster), { send, clock, charts: rawCharts });
    const simulation = await simulate(scenario, "rules");
    const workloads = workloadsOf(simulation);
    const gradeBy = graderOf(simulation, findingsOf(simulation, workloads), workloads);
    const graded = gradeBy(rules);
    const used = new Set(graded.map(({ reason }) => reason));
    const unused = names.split(" ").filter((name) => !used.has(name));
    const lines = graded.filter((one) => one.grade !== "harmless").map(lineOf);
    expect({ grade: worstGrade(graded), unused }, lines.join("\n")).toEqual({ grade, unused: [] });
    for (const rule of rules) {
      const name = nearMisses[title]?.[rule.name];
      if (name === undefined) continue;
      const asked = gradeBy([rule]).filter(
        ({ difference }) => difference.ref.name === name && concerns(rule, difference),
      );
      expect
        .soft(
          asked.map((one) => one.grade),
          `the near miss of ${rule.name}`,
        )
        .toContain("unknown");
    }
    for (const removed of used) {
      const without = gradeBy(rules.filter(({ name }) => name !== removed));
      const orphans = without.filter((_, at) => graded[at]?.reason === removed);
      expect(orphans.filter((one) => one.grade !== "unknown").map(lineOf), `without ${removed}`).toEqual([]);
    }
    expect(new Set(gradeBy([]).map((one) => one.grade))).toEqual(new Set(["unknown"]));
  },
);
