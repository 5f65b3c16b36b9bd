// The strategy of DaemonSet.
import type { DaemonSet, RollingUpdateDaemonSet } from "../../gen/apps-v1.ts";
import { type Draft, jsonEqual } from "../../object/json.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { formatLabels, formatLabelSelector, templateCells } from "../../tables/template-cells.ts";
import { isZero, validateAtMostAll, validateCountOrPercent } from "../../validation/count-or-percent.ts";
import type { Problems } from "../../validation/problems.ts";
import { defaultTemplate } from "../core/pod/defaults.ts";
import { podWarnings, workloadWarnings } from "../core/pod/warnings.ts";
import {
  validateCollisionCount,
  validateRunningTemplate,
  validateSelectorUnchanged,
  validateWorkloadSelector,
} from "./workload.ts";

/** Counts the changes of the template. */
const templateGenerationAnnotation = "deprecated.daemonset.template.generation";

const statusCounts = [
  "currentNumberScheduled",
  "numberMisscheduled",
  "desiredNumberScheduled",
  "numberReady",
  "observedGeneration",
  "updatedNumberScheduled",
  "numberAvailable",
  "numberUnavailable",
] as const;

const daemonSetPrinter = printer<DaemonSet>(
  [
    "Name",
    "#Desired",
    "#Current",
    "#Ready",
    "#Up-to-date",
    "#Available",
    "Node Selector",
    "Age",
    "Containers+",
    "Images+",
    "Selector+",
  ],
  (set, nowMs) => {
    const { spec, status } = set;
    const counts = [
      status?.desiredNumberScheduled,
      status?.currentNumberScheduled,
      status?.numberReady,
      status?.updatedNumberScheduled,
      status?.numberAvailable,
    ];
    const nodeSelector = formatLabels(spec?.template.spec?.nodeSelector);
    return [
      nameOf(set),
      ...counts.map((count) => count ?? 0),
      nodeSelector,
      ageOf(set, nowMs),
      ...templateCells(spec?.template),
      formatLabelSelector(spec?.selector),
    ];
  },
);

export const daemonSetStrategy = defineStrategy<DaemonSet>({
  hasGeneration: true,
  defaults({ spec }) {
    if (spec === undefined) return;
    defaultTemplate(spec.template);
    const strategy = (spec.updateStrategy ??= {});
    strategy.type ||= "RollingUpdate";
    if (strategy.type === "RollingUpdate") {
      strategy.rollingUpdate ??= {};
      strategy.rollingUpdate.maxUnavailable ??= 1;
      strategy.rollingUpdate.maxSurge ??= 0;
    }
    spec.revisionHistoryLimit ??= 10;
  },
  initialStatus: () => ({
    currentNumberScheduled: 0,
    desiredNumberScheduled: 0,
    numberMisscheduled: 0,
    numberReady: 0,
  }),
  onCreate: (set) => setTemplateGeneration(set, templateGenerationOf(set)),
  onUpdate(set, old) {
    const isChanged = !jsonEqual(set.spec?.template, old.spec?.template);
    setTemplateGeneration(set, templateGenerationOf(old) + (isChanged ? 1 : 0));
  },
  validate: validateDaemonSet,
  validateUpdate: validateSelectorUnchanged,
  validateStatus({ status }, old, problems) {
    for (const field of statusCounts) problems.at("status").at(field).nonNegative(status?.[field]);
    validateCollisionCount(status, old.status, problems.at("status"));
  },
  warnings: (set, old) => (old === undefined ? podWarnings(set) : workloadWarnings(set, old)),
  printer: daemonSetPrinter,
});

function templateGenerationOf({ metadata }: DaemonSet): number {
  const generation = Number(metadata.annotations?.[templateGenerationAnnotation]);
  return Number.isSafeInteger(generation) && generation > 1 ? generation : 1;
}

function setTemplateGeneration({ metadata }: Draft<DaemonSet>, generation: number): void {
  (metadata.annotations ??= {})[templateGenerationAnnotation] = String(generation);
}

function validateDaemonSet({ spec }: DaemonSet, problems: Problems): void {
  const at = problems.at("spec");
  if (spec === undefined) return at.required();
  validateWorkloadSelector(spec, "daemonset", at);
  validateRunningTemplate(spec.template, "DaemonSet", at.at("template"));
  at.at("minReadySeconds").nonNegative(spec.minReadySeconds);
  const { type, rollingUpdate = {} } = spec.updateStrategy ?? {};
  if (type === "RollingUpdate") validateRollingUpdate(rollingUpdate, at.at("updateStrategy.rollingUpdate"));
  else if (type !== "OnDelete")
    at.at("updateStrategy").notSupported(spec.updateStrategy, ["RollingUpdate", "OnDelete"]);
  at.at("revisionHistoryLimit").nonNegative(spec.revisionHistoryLimit);
}

function validateRollingUpdate(update: RollingUpdateDaemonSet, at: Problems): void {
  const { maxSurge, maxUnavailable } = update;
  for (const field of ["maxUnavailable", "maxSurge"] as const) {
    validateCountOrPercent(update[field], at.at(field));
    validateAtMostAll(update[field], at.at(field));
  }
  if (isZero(maxUnavailable) && isZero(maxSurge)) at.at("maxUnavailable").required("cannot be 0 when maxSurge is 0");
  if (!isZero(maxUnavailable) && !isZero(maxSurge))
    at.at("maxSurge").invalid(maxSurge, "may not be set when maxUnavailable is non-zero");
}
