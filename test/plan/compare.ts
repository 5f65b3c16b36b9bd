// Compares a plan with what happened. They match if every fact was predicted, and every certain prediction came true.
import type { Finding, Report } from "@keelson/plan/report";
import type { Case } from "./cases.ts";
import { comparedTypes, isOfCase } from "./observe.ts";

export type Comparison = {
  readonly facts: readonly string[];
  readonly unpredicted: readonly string[];
  readonly untrue: readonly string[];
  /** Predictions that the plan marked as depending on chance. */
  readonly uncertain: readonly string[];
};

export function compare(one: Case, report: Report, facts: readonly string[]): Comparison {
  const predict = <One extends Finding>(found: readonly One[], factOf: (finding: One, name: string) => string) =>
    found.map((finding) => {
      const { namespace, name } = finding.object;
      const place = isOfCase(one, namespace || name) ? "" : ` in ${namespace || name}`;
      return { fact: factOf(finding, name) + place, isCertain: finding.runs === report.runs };
    });
  const appeared = report.objects.filter(
    ({ object, action }) => action !== "updated" && comparedTypes.some(({ kind }) => kind === object.kind),
  );
  const predicted = [
    ...predict(report.rejected, () => "rejected"),
    ...predict(appeared, ({ action, object }, name) => `${action} ${object.kind}/${name}`),
    ...predict(
      report.pods,
      ({ created, restarted, deleted, readyBefore, readyAfter }, name) =>
        `pods ${name}: +${created + restarted} -${deleted + restarted}, ready ${readyAfter - readyBefore}`,
    ),
    ...predict(report.pending, ({ pods }, name) => `pending ${name}: ${pods}`),
    ...predict(report.blocked, ({ by }, name) => `blocked ${name}: ${by}`),
    ...predict(report.outages, ({ isPermanent }, name) => `outage ${name}: ${isPermanent ? "permanent" : "temporary"}`),
    ...predict(report.volumes, ({ fate }, name) => `volume ${name}: ${fate}`),
  ];
  return {
    facts,
    unpredicted: facts.filter((fact) => !predicted.some((prediction) => prediction.fact === fact)),
    untrue: predicted.filter(({ fact, isCertain }) => isCertain && !facts.includes(fact)).map(({ fact }) => fact),
    uncertain: predicted.filter(({ isCertain }) => !isCertain).map(({ fact }) => fact),
  };
}
