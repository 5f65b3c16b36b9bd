// The strategy of CSIDriver.
import type { CSIDriver } from "../../gen/storage-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, joined, nameOf, printer, unset } from "../../tables/printer.ts";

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
  printer: csiDriverPrinter,
});
