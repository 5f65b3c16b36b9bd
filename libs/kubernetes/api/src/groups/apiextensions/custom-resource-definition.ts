// The strategy of CustomResourceDefinition.
import type { CustomResourceDefinition } from "../../gen/apiextensions-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { nameOf, printer, unknown } from "../../tables/printer.ts";

const customResourceDefinitionPrinter = printer<CustomResourceDefinition>(
  ["Name", "Scope", "Versions", "Created At", "Group+", "Kind+", "ShortNames+", "Established+"],
  (entry) => {
    const { group, names, scope, versions } = entry.spec;
    const served = versions.flatMap(({ name, served, storage }) =>
      served ? `${name}${storage ? "(storage)" : ""}` : [],
    );
    const conditions = entry.status?.conditions ?? [];
    return [
      nameOf(entry),
      scope,
      served.sort().join(","),
      entry.metadata.creationTimestamp ?? unknown,
      group,
      names.kind,
      (names.shortNames ?? []).join(","),
      conditions.some(({ type, status }) => type === "Established" && status === "True"),
    ];
  },
);

export const customResourceDefinitionStrategy = defineStrategy<CustomResourceDefinition>({
  printer: customResourceDefinitionPrinter,
});
