// The strategy of FlowSchema.
import type { FlowSchema } from "../../gen/flowcontrol-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, none, printer } from "../../tables/printer.ts";

const flowSchemaPrinter = printer<FlowSchema>(
  ["Name", "PriorityLevel", "#MatchingPrecedence", "DistinguisherMethod", "Age", "MissingPL"],
  (schema, nowMs) => {
    const dangling = schema.status?.conditions?.find((condition) => condition.type === "Dangling");
    const method = schema.spec?.distinguisherMethod?.type ?? none;
    return [
      nameOf(schema),
      schema.spec?.priorityLevelConfiguration.name ?? none,
      schema.spec?.matchingPrecedence ?? 0,
      method,
      ageOf(schema, nowMs),
      dangling?.status ?? "?",
    ];
  },
);

export const flowSchemaStrategy = defineStrategy<FlowSchema>({
  hasGeneration: true,
  defaults({ spec }) {
    if (spec !== undefined) spec.matchingPrecedence ||= 1000;
  },
  printer: flowSchemaPrinter,
});
