// The strategy of ComponentStatus.
import type { ComponentStatus } from "../../gen/core-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer } from "../../tables/printer.ts";

const componentStatusPrinter = printer<ComponentStatus>(["Name", "Status", "Message", "Error"], (component) => {
  const healthy = component.conditions?.find((condition) => condition.type === "Healthy");
  const status = healthy === undefined ? "Unknown" : healthy.status === "True" ? "Healthy" : "Unhealthy";
  return [nameOf(component), status, healthy?.message ?? "", healthy?.error ?? ""];
});

export const componentStatusStrategy = defineStrategy<ComponentStatus>({
  printer: componentStatusPrinter,
});
