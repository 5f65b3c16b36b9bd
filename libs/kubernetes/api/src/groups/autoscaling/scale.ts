// The strategy of Scale.
import type { Scale } from "../../gen/autoscaling-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import type { KubeObject } from "../../object/kube-object.ts";
import type { FieldProblem } from "../../status/status.ts";
import { validateClientMetadata } from "../../validation/object-meta-validation.ts";
import { Problems } from "../../validation/problems.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";

const scalePrinter = printer<Scale>(["Name", "#Desired", "#Available", "Age"], (scale, nowMs) => [
  nameOf(scale),
  scale.spec?.replicas ?? 0,
  scale.status?.replicas ?? 0,
  ageOf(scale, nowMs),
]);

export const scaleStrategy = defineStrategy<Scale>({
  printer: scalePrinter,
});

/** The problems of the body of a write to a scale subresource. */
export function scaleProblems(scale: KubeObject): readonly FieldProblem[] {
  const problems = new Problems();
  validateClientMetadata(scale.metadata, problems.at("metadata"));
  problems.at("spec.replicas").nonNegative((scale as Scale).spec?.replicas);
  return problems.found;
}
