// Validation of HorizontalPodAutoscalers.
import type { HorizontalPodAutoscaler as HpaV1 } from "../../../gen/autoscaling-v1.ts";
import type { HorizontalPodAutoscaler } from "../../../gen/autoscaling-v2.ts";
import type { Problems } from "../../../validation/problems.ts";

type ScaleRange = Pick<NonNullable<HpaV1["spec"]>, "minReplicas" | "maxReplicas" | "scaleTargetRef">;

export function validateHpa({ spec }: HorizontalPodAutoscaler, problems: Problems): void {
  const types = (spec?.metrics ?? []).map(({ type }) => type);
  validateScaleRange(spec, types.includes("Object") || types.includes("External"), problems.at("spec"));
  for (const [index, metric] of (spec?.metrics ?? []).entries())
    problems
      .at("spec")
      .at("metrics")
      .index(index)
      .at("type")
      .oneOf(metric.type, ["ContainerResource", "External", "Object", "Pods", "Resource"]);
}

export function validateHpaV1({ metadata, spec }: HpaV1, problems: Problems): void {
  const metrics = metadata.annotations?.["autoscaling.alpha.kubernetes.io/metrics"] ?? "";
  validateScaleRange(spec, /"(Object|External)"/.test(metrics), problems.at("spec"));
}

/** At zero replicas, only Object or External metrics can trigger a scale-up. */
function validateScaleRange(spec: ScaleRange | undefined, mayBeZero: boolean, problems: Problems): void {
  const minimum = spec?.minReplicas ?? 1;
  const maximum = spec?.maxReplicas ?? 0;
  problems.at("minReplicas").nonNegative(minimum);
  if (minimum === 0 && !mayBeZero)
    problems
      .at("metrics")
      .forbidden("must specify at least one Object or External metric to support scaling to zero replicas");
  if (maximum < 1) problems.at("maxReplicas").invalid(maximum, "must be greater than 0");
  if (maximum < minimum) problems.at("maxReplicas").invalid(maximum, "must be greater than or equal to `minReplicas`");
  if ((spec?.scaleTargetRef?.kind ?? "") === "") problems.at("scaleTargetRef").at("kind").required();
  if ((spec?.scaleTargetRef?.name ?? "") === "") problems.at("scaleTargetRef").at("name").required();
}
