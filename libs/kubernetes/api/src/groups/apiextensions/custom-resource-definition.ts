// The strategy of CustomResourceDefinition.
import type { CustomResourceDefinition } from "../../gen/apiextensions-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer, unknown } from "../../tables/printer.ts";

const customResourceDefinitionPrinter = printer<CustomResourceDefinition>(["Name", "Created At"], (entry) => [
  nameOf(entry),
  entry.metadata.creationTimestamp ?? unknown,
]);

export const customResourceDefinitionStrategy = defineStrategy<CustomResourceDefinition>({
  printer: customResourceDefinitionPrinter,
});
