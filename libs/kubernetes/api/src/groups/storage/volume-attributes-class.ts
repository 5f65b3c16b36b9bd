// The strategy of VolumeAttributesClass.
import type { VolumeAttributesClass } from "../../gen/storage-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";
import { forbidUpdates, validateParameters, validateProvisioner } from "./provisioning.ts";

const volumeAttributesClassPrinter = printer<VolumeAttributesClass>(["Name", "DriverName", "Age"], (entry, nowMs) => [
  nameOf(entry),
  entry.driverName,
  ageOf(entry, nowMs),
]);

export const volumeAttributesClassStrategy = defineStrategy<VolumeAttributesClass>({
  validate({ driverName, parameters }, problems) {
    validateProvisioner(driverName, problems.at("driverName"));
    if (parameters === undefined) problems.at("parameters").required("must contain at least one key/value pair");
    validateParameters(parameters, problems.at("parameters"));
  },
  validateUpdate: (entry, old, problems) => forbidUpdates(entry, old, ["driverName", "parameters"], problems),
  printer: volumeAttributesClassPrinter,
});
