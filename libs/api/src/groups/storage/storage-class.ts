// The strategy of StorageClass.
import type { StorageClass } from "../../gen/storage-v1.ts";
import { jsonEqual } from "../../object/json.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import type { Problems } from "../../validation/problems.ts";

const storageClassPrinter = printer<StorageClass>(
  ["Name", "Provisioner", "ReclaimPolicy", "VolumeBindingMode", "AllowVolumeExpansion", "Age"],
  (entry, nowMs) => {
    const annotations = entry.metadata.annotations ?? {};
    const isDefault = [
      "storageclass.kubernetes.io/is-default-class",
      "storageclass.beta.kubernetes.io/is-default-class",
    ].some((key) => annotations[key] === "true");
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
  printer: storageClassPrinter,
});

function validateStorageClass(entry: StorageClass, problems: Problems): void {
  if ((entry.provisioner ?? "") === "") problems.at("provisioner").required();
  problems.at("reclaimPolicy").oneOf(entry.reclaimPolicy, ["Delete", "Retain"]);
  problems.at("volumeBindingMode").oneOf(entry.volumeBindingMode, ["Immediate", "WaitForFirstConsumer"]);
}

function validateStorageClassUpdate(entry: StorageClass, old: StorageClass, problems: Problems): void {
  for (const field of ["parameters", "provisioner", "reclaimPolicy"] as const)
    if (!jsonEqual(entry[field] ?? {}, old[field] ?? {}))
      problems.at(field).forbidden(`updates to ${field} are forbidden.`);
  problems.at("volumeBindingMode").immutable(entry.volumeBindingMode, old.volumeBindingMode);
}
