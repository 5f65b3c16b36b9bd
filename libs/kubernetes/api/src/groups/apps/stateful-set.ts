// The strategy of StatefulSet.
import type { StatefulSet, StatefulSetSpec, StatefulSetUpdateStrategy } from "../../gen/apps-v1.ts";
import type { PodTemplateSpec } from "../../gen/core-v1.ts";
import { type Draft, jsonEqual } from "../../object/json.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { templateCells } from "../../tables/template-cells.ts";
import { isZero, validateAtMostAll, validateCountOrPercent } from "../../validation/count-or-percent.ts";
import { dnsLabelProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { claimSpecWarnings, defaultClaimSpec, validateClaimSpec } from "../core/persistent-volume-claim/spec.ts";
import { defaultTemplate } from "../core/pod/defaults.ts";
import { workloadWarnings } from "../core/pod/warnings.ts";
import {
  validateCollisionCount,
  validateReplicaCounts,
  validateRunningTemplate,
  validateWorkloadSelector,
} from "./workload.ts";

const immutableFields = ["podManagementPolicy", "selector", "serviceName", "volumeClaimTemplates"] as const;
const immutableDetail =
  "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', 'revisionHistoryLimit', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden";

const statefulSetPrinter = printer<StatefulSet>(["Name", "Ready", "Age", "Containers+", "Images+"], (set, nowMs) => [
  nameOf(set),
  `${set.status?.readyReplicas ?? 0}/${set.spec?.replicas ?? 0}`,
  ageOf(set, nowMs),
  ...templateCells(set.spec?.template),
]);

export const statefulSetStrategy = defineStrategy<StatefulSet>({
  hasGeneration: true,
  nameProblems: dnsLabelProblems,
  defaults: defaultStatefulSet,
  initialStatus: () => ({ replicas: 0, availableReplicas: 0 }),
  validate: validateStatefulSet,
  validateCreate({ spec }, problems) {
    problems.at("spec.volumeClaimTemplates").each(spec?.volumeClaimTemplates, (claim, at) => {
      validateClaimSpec(claim.spec ?? {}, at.at("spec"));
    });
  },
  validateUpdate({ spec }, old, problems) {
    if (immutableFields.some((field) => !jsonEqual(spec?.[field], old.spec?.[field])))
      problems.at("spec").forbidden(immutableDetail);
  },
  validateStatus({ status }, old, problems) {
    validateReplicaCounts(status ?? {}, ["currentReplicas", "updatedReplicas"], problems.at("status"));
    validateCollisionCount(status, old.status, problems.at("status"));
  },
  warnings: statefulSetWarnings,
  printer: statefulSetPrinter,
});

function defaultStatefulSet({ spec }: Draft<StatefulSet>): void {
  if (spec === undefined) return;
  defaultTemplate(spec.template);
  spec.podManagementPolicy ||= "OrderedReady";
  const strategy = (spec.updateStrategy ??= {});
  if (strategy.type === undefined) {
    strategy.type = "RollingUpdate";
    strategy.rollingUpdate ??= {};
  }
  if (strategy.type === "RollingUpdate" && strategy.rollingUpdate !== undefined) {
    strategy.rollingUpdate.partition ??= 0;
    strategy.rollingUpdate.maxUnavailable ??= 1;
  }
  const retention = (spec.persistentVolumeClaimRetentionPolicy ??= {});
  retention.whenDeleted ||= "Retain";
  retention.whenScaled ||= "Retain";
  spec.replicas ??= 1;
  spec.revisionHistoryLimit ??= 10;
  for (const claim of spec.volumeClaimTemplates ?? []) {
    claim.apiVersion = "v1";
    claim.kind = "PersistentVolumeClaim";
    if (claim.spec !== undefined) defaultClaimSpec(claim.spec);
    claim.status ??= {};
    claim.status.phase ??= "Pending";
  }
}

function validateStatefulSet({ spec }: StatefulSet, problems: Problems): void {
  const at = problems.at("spec");
  if (spec === undefined) return at.required();
  if (spec.podManagementPolicy !== "OrderedReady" && spec.podManagementPolicy !== "Parallel")
    at.at("podManagementPolicy").invalid(spec.podManagementPolicy, "must be 'OrderedReady' or 'Parallel'");
  validateUpdateStrategy(spec.updateStrategy ?? {}, at.at("updateStrategy"));
  for (const field of ["whenDeleted", "whenScaled"] as const)
    at.at("persistentVolumeClaimRetentionPolicy")
      .at(field)
      .optionalOneOf(spec.persistentVolumeClaimRetentionPolicy?.[field], ["Retain", "Delete"]);
  at.at("replicas").nonNegative(spec.replicas);
  at.at("minReadySeconds").nonNegative(spec.minReadySeconds);
  at.at("ordinals.start").nonNegative(spec.ordinals?.start);
  at.at("serviceName").optionalText(spec.serviceName || undefined, dnsLabelProblems);
  if (validateWorkloadSelector(spec, "statefulset", at))
    validateRunningTemplate(effectiveTemplate(spec), "StatefulSet", at.at("template"));
}

function validateUpdateStrategy(strategy: StatefulSetUpdateStrategy, problems: Problems): void {
  const { rollingUpdate, type } = strategy;
  const at = problems.at("rollingUpdate");
  if (type !== "RollingUpdate" && type !== "OnDelete")
    return problems.invalid(strategy, "must be 'RollingUpdate' or 'OnDelete'");
  if (rollingUpdate === undefined) return;
  if (type === "OnDelete") return at.invalid(rollingUpdate, "only allowed for updateStrategy 'RollingUpdate'");
  const { maxUnavailable, partition } = rollingUpdate;
  at.at("partition").nonNegative(partition);
  validateCountOrPercent(maxUnavailable, at.at("maxUnavailable"));
  if (isZero(maxUnavailable)) at.at("maxUnavailable").invalid(maxUnavailable, "cannot be 0");
  validateAtMostAll(maxUnavailable, at.at("maxUnavailable"));
}

/** The template as the controller uses it: it sets the host name, and adds a volume for each claim template. */
function effectiveTemplate({ template, volumeClaimTemplates = [] }: StatefulSetSpec): PodTemplateSpec {
  if (template.spec === undefined) return template;
  const names = new Set(volumeClaimTemplates.map(({ metadata }) => metadata.name ?? ""));
  const volumes = [
    ...[...names].map((name) => ({ name, persistentVolumeClaim: { claimName: name } })),
    ...(template.spec.volumes ?? []).filter(({ name }) => !names.has(name)),
  ];
  return { ...template, spec: { ...template.spec, hostname: undefined, subdomain: undefined, volumes } };
}

function statefulSetWarnings(set: StatefulSet, old: StatefulSet | undefined): readonly string[] {
  const { revisionHistoryLimit = 0, volumeClaimTemplates = [] } = set.spec ?? {};
  return [
    ...workloadWarnings(set, old),
    ...volumeClaimTemplates.flatMap(({ spec = {} }, index) =>
      claimSpecWarnings(spec, `spec.volumeClaimTemplates[${index}]${old === undefined ? "" : ".Spec"}`),
    ),
    ...(revisionHistoryLimit < 0
      ? ["spec.revisionHistoryLimit: a negative value retains all historical revisions; a value >= 0 is recommended"]
      : []),
  ];
}
