// The strategy of ReplicaSet.
import type { ReplicaSet } from "../../gen/apps-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { formatLabelSelector, templateCells } from "../../tables/template-cells.ts";
import { defaultTemplate } from "../core/pod/defaults.ts";
import { workloadWarnings } from "../core/pod/warnings.ts";
import {
  validateReplicaCounts,
  validateRunningTemplate,
  validateSelectorUnchanged,
  validateWorkloadSelector,
} from "./workload.ts";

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
    defaultTemplate((spec.template ??= { spec: { containers: [] } }));
    spec.replicas ??= 1;
  },
  initialStatus: () => ({ replicas: 0 }),
  validate({ spec }, problems) {
    const at = problems.at("spec");
    if (spec === undefined) return at.required();
    at.at("replicas").nonNegative(spec.replicas);
    at.at("minReadySeconds").nonNegative(spec.minReadySeconds);
    if (validateWorkloadSelector(spec, "deployment", at))
      validateRunningTemplate(spec.template, "ReplicaSet", at.at("template"));
  },
  validateUpdate: validateSelectorUnchanged,
  validateStatus({ status }, _old, problems) {
    validateReplicaCounts(status ?? {}, ["fullyLabeledReplicas"], problems.at("status"));
    problems.at("status.terminatingReplicas").nonNegative(status?.terminatingReplicas);
  },
  warnings: workloadWarnings,
  printer: replicaSetPrinter,
});
