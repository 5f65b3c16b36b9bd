// The strategy of Deployment.
import type { Deployment } from "../../gen/apps-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { formatLabelSelector, templateCells } from "../../tables/template-cells.ts";
import { validateAtMostAll, validateCountOrPercent } from "../../validation/count-or-percent.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateWorkloadSelector } from "../../validation/selector-validation.ts";
import { defaultTemplate } from "../core/pod/defaults.ts";
import { podWarnings } from "../core/pod/warnings.ts";
import { isNothing, validateRunningTemplate, validateSelectorUnchanged } from "./workload.ts";

const deploymentPrinter = printer<Deployment>(
  ["Name", "Ready", "#Up-to-date", "#Available", "Age", "Containers+", "Images+", "Selector+"],
  (deployment, nowMs) => {
    const { spec, status } = deployment;
    const ready = `${status?.readyReplicas ?? 0}/${spec?.replicas ?? 0}`;
    const counts = [status?.updatedReplicas ?? 0, status?.availableReplicas ?? 0];
    return [
      nameOf(deployment),
      ready,
      ...counts,
      ageOf(deployment, nowMs),
      ...templateCells(spec?.template),
      formatLabelSelector(spec?.selector),
    ];
  },
);

export const deploymentStrategy = defineStrategy<Deployment>({
  hasGeneration: true,
  statusKeeps: ["labels"],
  defaults({ spec }) {
    if (spec === undefined) return;
    defaultTemplate(spec.template);
    spec.replicas ??= 1;
    const strategy = (spec.strategy ??= {});
    strategy.type ||= "RollingUpdate";
    if (strategy.type === "RollingUpdate") {
      strategy.rollingUpdate ??= {};
      strategy.rollingUpdate.maxUnavailable ??= "25%";
      strategy.rollingUpdate.maxSurge ??= "25%";
    }
    spec.revisionHistoryLimit ??= 10;
    spec.progressDeadlineSeconds ??= 600;
  },
  validate: validateDeployment,
  validateUpdate: validateSelectorUnchanged,
  warnings: (object, old) => (old === undefined ? podWarnings(object) : []),
  printer: deploymentPrinter,
});

function validateDeployment({ spec }: Deployment, problems: Problems): void {
  const at = problems.at("spec");
  if (spec === undefined) {
    at.required();
    return;
  }
  at.at("replicas").nonNegative(spec.replicas);
  validateWorkloadSelector(spec.selector, spec.template?.metadata?.labels, "deployment", at);
  validateRunningTemplate(spec.template, "ReplicaSet", at.at("template"));
  validateStrategy(spec, at.at("strategy"));
  at.at("minReadySeconds").nonNegative(spec.minReadySeconds);
  at.at("revisionHistoryLimit").nonNegative(spec.revisionHistoryLimit);
  const deadline = spec.progressDeadlineSeconds;
  at.at("progressDeadlineSeconds").nonNegative(deadline);
  if (deadline !== undefined && deadline <= (spec.minReadySeconds ?? 0))
    at.at("progressDeadlineSeconds").invalid(deadline, "must be greater than minReadySeconds");
}

function validateStrategy({ strategy }: NonNullable<Deployment["spec"]>, problems: Problems): void {
  const rolling = strategy?.rollingUpdate;
  problems.at("type").oneOf(strategy?.type, ["Recreate", "RollingUpdate"]);
  if (strategy?.type === "Recreate" && rolling !== undefined)
    problems.at("rollingUpdate").forbidden("may not be specified when strategy `type` is 'Recreate'");
  if (strategy?.type !== "RollingUpdate") return;
  const at = problems.at("rollingUpdate");
  if (rolling === undefined) {
    at.required("this should be defaulted and never be nil");
    return;
  }
  validateCountOrPercent(rolling.maxUnavailable, at.at("maxUnavailable"));
  validateCountOrPercent(rolling.maxSurge, at.at("maxSurge"));
  validateAtMostAll(rolling.maxUnavailable, at.at("maxUnavailable"));
  if (isNothing(rolling.maxUnavailable) && isNothing(rolling.maxSurge))
    at.at("maxUnavailable").invalid(rolling.maxUnavailable, "may not be 0 when `maxSurge` is 0");
}
