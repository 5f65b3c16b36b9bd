// The strategy of VolumeAttributesClass.
import type { VolumeAttributesClass } from "../../gen/storage-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";

const volumeAttributesClassPrinter = printer<VolumeAttributesClass>(["Name", "DriverName", "Age"], (entry, nowMs) => [
  nameOf(entry),
  entry.driverName,
  ageOf(entry, nowMs),
]);

export const volumeAttributesClassStrategy = defineStrategy<VolumeAttributesClass>({
  validate({ driverName }, problems) {
    if (driverName === "") problems.at("driverName").required();
  },
  validateUpdate(entry, old, problems) {
    for (const field of ["driverName", "parameters"] as const)
      if (JSON.stringify(entry[field]) !== JSON.stringify(old[field]))
        problems.at(field).forbidden(`updates to ${field} are forbidden.`);
  },
  printer: volumeAttributesClassPrinter,
});
