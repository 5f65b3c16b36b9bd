// The strategy of CSIDriver.
import type { CSIDriver } from "../../gen/storage-v1.ts";
import { jsonEqual } from "../../object/json.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, joined, nameOf, printer, unset } from "../../tables/printer.ts";
import type { Problems } from "../../validation/problems.ts";

const updatePeriodSecondsMin = 10;
const tokenSecondsMin = 600;
const tokenSecondsMax = 2 ** 32;

const csiDriverPrinter = printer<CSIDriver>(
  ["Name", "AttachRequired", "PodInfoOnMount", "StorageCapacity", "TokenRequests", "RequiresRepublish", "Modes", "Age"],
  (driver, nowMs) => {
    const { spec } = driver;
    const audiences = (spec.tokenRequests ?? []).map((request) => request.audience);
    const flags = [spec.attachRequired ?? true, spec.podInfoOnMount ?? false, spec.storageCapacity ?? false];
    return [
      nameOf(driver),
      ...flags,
      audiences.length === 0 ? unset : audiences.join(","),
      spec.requiresRepublish ?? false,
      joined(spec.volumeLifecycleModes ?? []),
      ageOf(driver, nowMs),
    ];
  },
);

export const csiDriverStrategy = defineStrategy<CSIDriver>({
  allowUnconditionalUpdate: false,
  defaults({ spec }) {
    if (spec === undefined) return;
    spec.attachRequired ??= true;
    spec.podInfoOnMount ??= false;
    spec.storageCapacity ??= false;
    spec.fsGroupPolicy ??= "ReadWriteOnceWithFSType";
    spec.volumeLifecycleModes ??= ["Persistent"];
    spec.requiresRepublish ??= false;
    spec.seLinuxMount ??= false;
  },
  // A new driver has no generation, but each change of its spec counts.
  onUpdate({ metadata, spec }, old) {
    if (!jsonEqual(spec, old.spec)) metadata.generation = (old.metadata.generation ?? 0) + 1;
  },
  validate: ({ spec }, problems) => validateDriver(spec, problems.at("spec")),
  validateUpdate({ spec }, old, problems) {
    // Upstream's error misspells the field.
    problems.at("spec.attachedRequired").immutable(spec.attachRequired, old.spec.attachRequired);
    problems.at("spec.volumeLifecycleModes").immutable(spec.volumeLifecycleModes, old.spec.volumeLifecycleModes);
  },
  printer: csiDriverPrinter,
});

function validateDriver(spec: CSIDriver["spec"], problems: Problems): void {
  problems.at("fsGroupPolicy").optionalOneOf(spec.fsGroupPolicy, ["File", "None", "ReadWriteOnceWithFSType"]);
  for (const mode of spec.volumeLifecycleModes ?? [])
    problems.at("volumeLifecycleModes").optionalOneOf(mode, ["Persistent", "Ephemeral"]);
  const period = spec.nodeAllocatableUpdatePeriodSeconds;
  if (period !== undefined && period < updatePeriodSecondsMin)
    problems
      .at("nodeAllocatableUpdatePeriodSeconds")
      .invalid(period, `must be greater than or equal to ${updatePeriodSecondsMin} seconds`);
  const audiences = new Set<string>();
  problems
    .at("tokenRequests")
    .each(spec.tokenRequests, ({ audience, expirationSeconds: seconds = tokenSecondsMin }, at) => {
      at.at("audience").unique(audience, audiences);
      if (seconds < tokenSecondsMin)
        at.at("expirationSeconds").invalid(seconds, "may not specify a duration less than 10 minutes");
      if (seconds > tokenSecondsMax)
        at.at("expirationSeconds").invalid(seconds, "may not specify a duration larger than 2^32 seconds");
    });
}
