// The strategy of Scale.
import type { Scale } from "../../gen/autoscaling-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";

const scalePrinter = printer<Scale>(["Name", "#Desired", "#Available", "Age"], (scale, nowMs) => [
  nameOf(scale),
  scale.spec?.replicas ?? 0,
  scale.status?.replicas ?? 0,
  ageOf(scale, nowMs),
]);

export const scaleStrategy = defineStrategy<Scale>({
  printer: scalePrinter,
});
