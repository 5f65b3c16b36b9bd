// The strategy of Deployment.
import type { Deployment, DeploymentStrategy } from "../../gen/apps-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { formatLabelSelector, templateCells } from "../../tables/template-cells.ts";
import { isZero, validateAtMostAll, validateCountOrPercent } from "../../validation/count-or-percent.ts";
import type { Problems } from "../../validation/problems.ts";
import { defaultTemplate } from "../core/pod/defaults.ts";
import { workloadWarnings } from "../core/pod/warnings.ts";
import {
  validateCollisionCount,
  validateReplicaCounts,
  validateRunningTemplate,
  validateSelectorUnchanged,
  validateWorkloadSelector,
} from "./workload.ts";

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
  // The controller copies the annotations to the ReplicaSet.
  generationCountsAnnotations: true,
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
  validateStatus({ status = {} }, old, problems) {
    const at = problems.at("status");
    validateReplicaCounts(status, ["updatedReplicas"], at);
    at.at("unavailableReplicas").nonNegative(status.unavailableReplicas);
    at.at("terminatingReplicas").nonNegative(status.terminatingReplicas);
    validateCollisionCount(status, old.status, at);
  },
  warnings: workloadWarnings,
  printer: deploymentPrinter,
});

function validateDeployment({ spec }: Deployment, problems: Problems): void {
  const at = problems.at("spec");
  if (spec === undefined) return at.required();
  at.at("replicas").nonNegative(spec.replicas);
  if (validateWorkloadSelector(spec, "deployment", at))
    validateRunningTemplate(spec.template, "ReplicaSet", at.at("template"));
  validateStrategy(spec.strategy ?? {}, at.at("strategy"));
  at.at("minReadySeconds").nonNegative(spec.minReadySeconds);
  at.at("revisionHistoryLimit").nonNegative(spec.revisionHistoryLimit);
  const deadline = spec.progressDeadlineSeconds;
  at.at("progressDeadlineSeconds").nonNegative(deadline);
  if (deadline !== undefined && deadline <= (spec.minReadySeconds ?? 0))
    at.at("progressDeadlineSeconds").invalid(deadline, "must be greater than minReadySeconds");
}

function validateStrategy(strategy: DeploymentStrategy, problems: Problems): void {
  const at = problems.at("rollingUpdate");
  if (strategy.type === "RollingUpdate") {
    const { maxSurge, maxUnavailable } = strategy.rollingUpdate ?? {};
    validateCountOrPercent(maxUnavailable, at.at("maxUnavailable"));
    validateCountOrPercent(maxSurge, at.at("maxSurge"));
    if (isZero(maxUnavailable) && isZero(maxSurge))
      at.at("maxUnavailable").invalid(maxUnavailable, "may not be 0 when `maxSurge` is 0");
    validateAtMostAll(maxUnavailable, at.at("maxUnavailable"));
  } else if (strategy.type !== "Recreate") problems.notSupported(strategy, ["Recreate", "RollingUpdate"]);
  else if (strategy.rollingUpdate !== undefined)
    at.forbidden("may not be specified when strategy `type` is 'Recreate'");
}
