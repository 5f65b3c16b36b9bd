// The strategy of CSIStorageCapacity.
import type { CSIStorageCapacity } from "../../gen/storage-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer } from "../../tables/printer.ts";

const csiStorageCapacityPrinter = printer<CSIStorageCapacity>(["Name", "StorageClassName", "Capacity"], (entry) => [
  nameOf(entry),
  entry.storageClassName,
  entry.capacity ?? "",
]);

export const csiStorageCapacityStrategy = defineStrategy<CSIStorageCapacity>({
  printer: csiStorageCapacityPrinter,
});
