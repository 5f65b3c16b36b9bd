// Grades a HelmRelease, an Application or a source whose chart was rendered. All that its controller then writes is part of the
// plan and has grades of its own, so the edit itself adds nothing.
import { isRendered } from "../../cluster/scenario.ts";
import { isBuiltIn } from "../../cluster/snapshot.ts";
import type { Context, Difference, Rule } from "../rule.ts";

const rendered = {
  grade: "harmless",
  assumption: "Flux or Argo CD is assumed to write what helm template renders, without lookup, for these",
  claim: ({ ref, resourceType }: Difference<"created" | "field">, { simulation }: Context) =>
    !isBuiltIn(resourceType) && isRendered(simulation.scenario, ref) && "has its chart rendered in this plan",
} as const;

/** Other fields, such as a sync policy or an account, have effects that no rendering shows. */
const renderedFields =
  /^spec\.(?:values|valuesFrom|chart\.spec\.version|postRenderers|commonMetadata|sources?|ref|interval)\b/;

/** The rules about rendered charts. */
export const renderedChartRules: readonly Rule[] = [
  { name: "chart-installed", type: "created", ...rendered },
  { name: "chart-rendered", type: "field", pattern: renderedFields, ...rendered },
];
