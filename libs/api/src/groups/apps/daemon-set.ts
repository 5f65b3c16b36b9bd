// The strategy of DaemonSet.
import type { DaemonSet } from "../../gen/apps-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { formatLabels, formatLabelSelector, templateCells } from "../../tables/template-cells.ts";
import { validateCountOrPercent } from "../../validation/count-or-percent.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateWorkloadSelector } from "../../validation/selector-validation.ts";
import { defaultTemplate } from "../core/pod/defaults.ts";
import { podWarnings } from "../core/pod/warnings.ts";
import { isNothing, validateRunningTemplate, validateSelectorUnchanged } from "./workload.ts";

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
  validate: validateDaemonSet,
  validateUpdate: validateSelectorUnchanged,
  warnings: (object, old) => (old === undefined ? podWarnings(object) : []),
  printer: daemonSetPrinter,
});

function validateDaemonSet({ spec }: DaemonSet, problems: Problems): void {
  const at = problems.at("spec");
  if (spec === undefined) {
    at.required();
    return;
  }
  validateWorkloadSelector(spec.selector, spec.template?.metadata?.labels, "daemonset", at);
  validateRunningTemplate(spec.template, "DaemonSet", at.at("template"));
  at.at("minReadySeconds").nonNegative(spec.minReadySeconds);
  const strategy = spec.updateStrategy;
  at.at("updateStrategy").at("type").oneOf(strategy?.type, ["OnDelete", "RollingUpdate"]);
  const rolling = strategy?.rollingUpdate;
  if (strategy?.type !== "RollingUpdate" || rolling === undefined) return;
  const inside = at.at("updateStrategy").at("rollingUpdate");
  validateCountOrPercent(rolling.maxUnavailable, inside.at("maxUnavailable"));
  validateCountOrPercent(rolling.maxSurge, inside.at("maxSurge"));
  const [stop, surge] = [!isNothing(rolling.maxUnavailable), !isNothing(rolling.maxSurge)];
  if (stop && surge) inside.at("maxSurge").invalid(rolling.maxSurge, "may not be set when maxUnavailable is non-zero");
  if (!stop && !surge) inside.required("cannot be 0 when maxUnavailable is 0");
}
