// The strategy of StatefulSet.
import type { StatefulSet } from "../../gen/apps-v1.ts";
import { jsonEqual } from "../../object/json.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { templateCells } from "../../tables/template-cells.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateWorkloadSelector } from "../../validation/selector-validation.ts";
import { defaultTemplate } from "../core/pod/defaults.ts";
import { podWarnings } from "../core/pod/warnings.ts";
import { validateRunningTemplate } from "./workload.ts";

const statefulSetChangeable = [
  "replicas",
  "ordinals",
  "template",
  "updateStrategy",
  "revisionHistoryLimit",
  "persistentVolumeClaimRetentionPolicy",
  "minReadySeconds",
];

const statefulSetPrinter = printer<StatefulSet>(["Name", "Ready", "Age", "Containers+", "Images+"], (set, nowMs) => [
  nameOf(set),
  `${set.status?.readyReplicas ?? 0}/${set.spec?.replicas ?? 0}`,
  ageOf(set, nowMs),
  ...templateCells(set.spec?.template),
]);

export const statefulSetStrategy = defineStrategy<StatefulSet>({
  hasGeneration: true,
  defaults({ spec }) {
    if (spec === undefined) return;
    defaultTemplate(spec.template);
    spec.podManagementPolicy ||= "OrderedReady";
    const strategy = (spec.updateStrategy ??= {});
    strategy.type ||= "RollingUpdate";
    if (strategy.type === "RollingUpdate") {
      strategy.rollingUpdate ??= {};
      strategy.rollingUpdate.partition ??= 0;
    }
    const retention = (spec.persistentVolumeClaimRetentionPolicy ??= {});
    retention.whenDeleted ||= "Retain";
    retention.whenScaled ||= "Retain";
    spec.replicas ??= 1;
    spec.revisionHistoryLimit ??= 10;
    for (const claim of spec.volumeClaimTemplates ?? []) {
      claim.apiVersion = "v1";
      claim.kind = "PersistentVolumeClaim";
      if (claim.spec !== undefined) claim.spec.volumeMode ??= "Filesystem";
      claim.status ??= {};
      claim.status.phase ??= "Pending";
    }
  },
  initialStatus: () => ({ replicas: 0, availableReplicas: 0 }),
  validate: validateStatefulSet,
  validateUpdate: validateStatefulSetUpdate,
  warnings: (object, old) => (old === undefined ? podWarnings(object) : []),
  printer: statefulSetPrinter,
});

function validateStatefulSet({ spec }: StatefulSet, problems: Problems): void {
  const at = problems.at("spec");
  if (spec === undefined) {
    at.required();
    return;
  }
  at.at("podManagementPolicy").oneOf(spec.podManagementPolicy, ["OrderedReady", "Parallel"]);
  at.at("updateStrategy").at("type").oneOf(spec.updateStrategy?.type, ["OnDelete", "RollingUpdate"]);
  at.at("updateStrategy")
    .at("rollingUpdate")
    .at("partition")
    .nonNegative(spec.updateStrategy?.rollingUpdate?.partition);
  at.at("replicas").nonNegative(spec.replicas);
  at.at("minReadySeconds").nonNegative(spec.minReadySeconds);
  validateWorkloadSelector(spec.selector, spec.template?.metadata?.labels, "statefulset", at);
  const mounts = (spec.volumeClaimTemplates ?? []).map((claim) => ({ name: claim.metadata.name ?? "", emptyDir: {} }));
  const template = spec.template ?? {};
  const claimed = new Set(mounts.map((mount) => mount.name));
  const volumes = [...mounts, ...(template.spec?.volumes ?? []).filter((volume) => !claimed.has(volume.name))];
  validateRunningTemplate(
    template.spec === undefined ? template : { ...template, spec: { ...template.spec, volumes } },
    "StatefulSet",
    at.at("template"),
  );
}

function validateStatefulSetUpdate(set: StatefulSet, old: StatefulSet, problems: Problems): void {
  const fixed = (object: StatefulSet): object =>
    Object.fromEntries(Object.entries(object.spec ?? {}).filter(([field]) => !statefulSetChangeable.includes(field)));
  if (jsonEqual(fixed(set), fixed(old))) return;
  problems
    .at("spec")
    .forbidden(
      "updates to statefulset spec for fields other than 'replicas', 'ordinals', 'template', 'updateStrategy', 'persistentVolumeClaimRetentionPolicy' and 'minReadySeconds' are forbidden",
    );
}
