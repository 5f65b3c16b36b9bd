// The strategy of ResourceSlice.
import type { ResourceSlice } from "../../gen/resource-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";

const resourceSlicePrinter = printer<ResourceSlice>(["Name", "Node", "Driver", "Pool", "Age"], (slice, nowMs) => {
  const { nodeName = "", driver, pool } = slice.spec;
  return [nameOf(slice), nodeName, driver, pool.name, ageOf(slice, nowMs)];
});

export const resourceSliceStrategy = defineStrategy<ResourceSlice>({
  hasGeneration: true,
  onCreate({ metadata, spec }) {
    for (const device of spec?.devices ?? [])
      for (const taint of device.taints ?? []) taint.timeAdded ??= metadata.creationTimestamp;
  },
  printer: resourceSlicePrinter,
});
