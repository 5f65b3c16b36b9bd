// The strategy of APIService.
import type { APIService } from "../../gen/apiregistration-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, printer } from "../../tables/printer.ts";

const apiServicePrinter = printer<APIService>(["Name", "Service", "Available", "Age"], (entry, nowMs) => {
  const service = entry.spec?.service;
  const available = entry.status?.conditions?.find((condition) => condition.type === "Available");
  const text =
    available === undefined
      ? "Unknown"
      : available.status === "True"
        ? "True"
        : `${available.status} (${available.reason ?? ""})`;
  return [
    nameOf(entry),
    service === undefined ? "Local" : `${service.namespace ?? ""}/${service.name ?? ""}`,
    text,
    ageOf(entry, nowMs),
  ];
});

export const apiServiceStrategy = defineStrategy<APIService>({
  allowUnconditionalUpdate: false,
  defaults({ spec }) {
    if (spec?.service !== undefined) spec.service.port ??= 443;
  },
  printer: apiServicePrinter,
});
