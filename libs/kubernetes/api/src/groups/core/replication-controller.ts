// The strategy of ReplicationController.
import type { ReplicationController } from "../../gen/core-v1.ts";
import { selectorMatches, selectorOfSet } from "../../selectors/label-selector.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { formatLabels, templateCells } from "../../tables/template-cells.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateReplicaCounts, validateRunningTemplate } from "../apps/workload.ts";
import { defaultTemplate } from "./pod/defaults.ts";
import { workloadWarnings } from "./pod/warnings.ts";

const replicationControllerPrinter = printer<ReplicationController>(
  ["Name", "#Desired", "#Current", "#Ready", "Age", "Containers+", "Images+", "Selector+"],
  (controller, nowMs) => {
    const { spec, status } = controller;
    const replicas = [spec?.replicas ?? 0, status?.replicas ?? 0, status?.readyReplicas ?? 0];
    return [
      nameOf(controller),
      ...replicas,
      ageOf(controller, nowMs),
      ...templateCells(spec?.template),
      formatLabels(spec?.selector),
    ];
  },
);

export const replicationControllerStrategy = defineStrategy<ReplicationController>({
  hasGeneration: true,
  deletion: { orphansByDefault: true },
  defaults(controller) {
    const { spec } = controller;
    if (spec === undefined) return;
    defaultTemplate(spec.template);
    spec.replicas ??= 1;
    const labels = spec.template?.metadata?.labels;
    if (labels !== undefined) {
      spec.selector ??= { ...labels };
      controller.metadata.labels ??= { ...labels };
    }
  },
  initialStatus: () => ({ replicas: 0 }),
  validate: validateReplicationController,
  validateStatus: ({ status }, _old, problems) =>
    validateReplicaCounts(status ?? {}, ["fullyLabeledReplicas"], problems.at("status")),
  warnings: workloadWarnings,
  printer: replicationControllerPrinter,
});

function validateReplicationController({ spec }: ReplicationController, problems: Problems): void {
  const at = problems.at("spec");
  at.at("replicas").nonNegative(spec?.replicas);
  at.at("minReadySeconds").nonNegative(spec?.minReadySeconds);
  if (Object.keys(spec?.selector ?? {}).length === 0) at.at("selector").required();
  if (spec?.template === undefined) {
    at.at("template").required();
    return;
  }
  const labels = spec.template.metadata?.labels;
  if (!selectorMatches(selectorOfSet(spec.selector), labels) && Object.keys(spec.selector ?? {}).length > 0)
    at.at("template")
      .at("metadata")
      .at("labels")
      .invalid(labels ?? null, "`selector` does not match template `labels`");
  validateRunningTemplate(spec.template, "ReplicationController", at.at("template"));
}
