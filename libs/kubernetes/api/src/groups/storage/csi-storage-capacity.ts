// The strategy of CSIStorageCapacity.
import type { CSIStorageCapacity } from "../../gen/storage-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer } from "../../tables/printer.ts";
import { dnsSubdomainProblems } from "../../validation/names.ts";
import { validateNonNegativeQuantity } from "../../validation/resources.ts";
import { validateLabelSelector } from "../../validation/selector-validation.ts";

const csiStorageCapacityPrinter = printer<CSIStorageCapacity>(["Name", "StorageClassName", "Capacity"], (entry) => [
  nameOf(entry),
  entry.storageClassName,
  entry.capacity ?? "",
]);

export const csiStorageCapacityStrategy = defineStrategy<CSIStorageCapacity>({
  allowUnconditionalUpdate: false,
  validate({ capacity, nodeTopology, storageClassName }, problems) {
    validateNonNegativeQuantity(capacity, problems.at("capacity"));
    validateLabelSelector(nodeTopology, problems.at("nodeTopology"));
    problems.at("storageClassName").optionalText(storageClassName, dnsSubdomainProblems);
  },
  validateUpdate(entry, old, problems) {
    for (const field of ["nodeTopology", "storageClassName"] as const)
      problems.at(field).immutable(entry[field], old[field]);
  },
  printer: csiStorageCapacityPrinter,
});
