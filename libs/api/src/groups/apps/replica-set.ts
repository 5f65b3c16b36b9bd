// The strategy of ReplicaSet.
import type { ReplicaSet } from "../../gen/apps-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { formatLabelSelector, templateCells } from "../../tables/template-cells.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateWorkloadSelector } from "../../validation/selector-validation.ts";
import { defaultTemplate } from "../core/pod/defaults.ts";
import { podWarnings } from "../core/pod/warnings.ts";
import { validateRunningTemplate, validateSelectorUnchanged } from "./workload.ts";

const replicaSetPrinter = printer<ReplicaSet>(
  ["Name", "#Desired", "#Current", "#Ready", "Age", "Containers+", "Images+", "Selector+"],
  (set, nowMs) => {
    const { spec, status } = set;
    const counts = [spec?.replicas ?? 0, status?.replicas ?? 0, status?.readyReplicas ?? 0];
    return [
      nameOf(set),
      ...counts,
      ageOf(set, nowMs),
      ...templateCells(spec?.template),
      formatLabelSelector(spec?.selector),
    ];
  },
);

export const replicaSetStrategy = defineStrategy<ReplicaSet>({
  hasGeneration: true,
  defaults({ spec }) {
    if (spec === undefined) return;
    defaultTemplate(spec.template);
    spec.replicas ??= 1;
  },
  initialStatus: () => ({ replicas: 0 }),
  validate: validateReplicaSet,
  validateUpdate: validateSelectorUnchanged,
  warnings: (object, old) => (old === undefined ? podWarnings(object) : []),
  printer: replicaSetPrinter,
});

function validateReplicaSet({ spec }: ReplicaSet, problems: Problems): void {
  const at = problems.at("spec");
  if (spec === undefined) {
    at.required();
    return;
  }
  at.at("replicas").nonNegative(spec.replicas);
  at.at("minReadySeconds").nonNegative(spec.minReadySeconds);
  validateWorkloadSelector(spec.selector, spec.template?.metadata?.labels, "deployment", at);
  if (spec.template === undefined) at.at("template").required();
  else validateRunningTemplate(spec.template, "ReplicaSet", at.at("template"));
}
