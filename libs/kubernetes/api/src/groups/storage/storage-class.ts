// The strategy of StorageClass.
import type { StorageClass } from "../../gen/storage-v1.ts";
import { defaultClass } from "../../volumes/default-class.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { labelKeyProblems } from "../../validation/names.ts";
import { deprecatedLabels } from "../../validation/node-label-warnings.ts";
import type { Problems } from "../../validation/problems.ts";
import { forbidUpdates, validateParameters, validateProvisioner } from "./provisioning.ts";

const storageClassPrinter = printer<StorageClass>(
  ["Name", "Provisioner", "ReclaimPolicy", "VolumeBindingMode", "AllowVolumeExpansion", "Age"],
  (entry, nowMs, table) => {
    // Of several classes with the annotation, only the one that new claims get is marked.
    const isDefault = defaultClass("storage", [entry]) !== undefined && defaultClass("storage", table) === entry;
    const name = isDefault ? `${nameOf(entry)} (default)` : nameOf(entry);
    return [
      name,
      entry.provisioner,
      entry.reclaimPolicy ?? "Delete",
      entry.volumeBindingMode ?? "Immediate",
      entry.allowVolumeExpansion ?? false,
      ageOf(entry, nowMs),
    ];
  },
);

export const storageClassStrategy = defineStrategy<StorageClass>({
  defaults(entry) {
    entry.reclaimPolicy ??= "Delete";
    entry.volumeBindingMode ??= "Immediate";
  },
  validate: validateStorageClass,
  validateUpdate: validateStorageClassUpdate,
  warnings: topologyWarnings,
  printer: { ...storageClassPrinter, comparesRows: true },
});

function validateStorageClass(entry: StorageClass, problems: Problems): void {
  validateProvisioner(entry.provisioner, problems.at("provisioner"));
  validateParameters(entry.parameters, problems.at("parameters"));
  problems.at("reclaimPolicy").optionalOneOf(entry.reclaimPolicy || undefined, ["Delete", "Retain"]);
  problems.at("volumeBindingMode").optionalOneOf(entry.volumeBindingMode, ["Immediate", "WaitForFirstConsumer"]);
  // A term without expressions selects nothing, and upstream reports it as a duplicate.
  const terms = new Set<string>([""]);
  problems.at("allowedTopologies").each(entry.allowedTopologies, ({ matchLabelExpressions = [] }, termAt) => {
    const keys = new Set<string>();
    termAt.at("matchLabelExpressions").each(matchLabelExpressions, ({ key, values }, at) => {
      const seen = new Set<string>();
      at.at("key").optionalText(key, labelKeyProblems);
      at.at("key").unique(key, keys);
      if ((values ?? []).length === 0) at.at("values").required();
      at.at("values").each(values, (value, valueAt) => valueAt.unique(value, seen));
    });
    const term = matchLabelExpressions
      .map(({ key, values }) => JSON.stringify([key, values?.toSorted()]))
      .sort()
      .join();
    if (terms.has(term)) termAt.at("matchLabelExpressions").duplicate("");
    terms.add(term);
  });
}

function validateStorageClassUpdate(entry: StorageClass, old: StorageClass, problems: Problems): void {
  forbidUpdates(entry, old, ["parameters", "provisioner", "reclaimPolicy"], problems);
  problems.at("volumeBindingMode").immutable(entry.volumeBindingMode, old.volumeBindingMode);
}

function topologyWarnings({ allowedTopologies = [] }: StorageClass): string[] {
  return allowedTopologies.flatMap(({ matchLabelExpressions = [] }, term) =>
    matchLabelExpressions.flatMap(({ key }, index) =>
      deprecatedLabels.has(key)
        ? [`allowedTopologies[${term}].matchLabelExpressions[${index}].key: ${deprecatedLabels.get(key)}`]
        : [],
    ),
  );
}
