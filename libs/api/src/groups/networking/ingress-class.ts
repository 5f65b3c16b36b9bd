// The strategy of IngressClass.
import type { IngressClass } from "../../gen/networking-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, none, printer } from "../../tables/printer.ts";

const ingressClassPrinter = printer<IngressClass>(["Name", "Controller", "Parameters", "Age"], (entry, nowMs) => {
  const parameters = entry.spec?.parameters;
  const group = parameters?.apiGroup === undefined ? "" : `.${parameters.apiGroup}`;
  const isDefault = entry.metadata.annotations?.["ingressclass.kubernetes.io/is-default-class"] === "true";
  return [
    isDefault ? `${nameOf(entry)} (default)` : nameOf(entry),
    entry.spec?.controller ?? "",
    parameters === undefined ? none : `${parameters.kind}${group}/${parameters.name}`,
    ageOf(entry, nowMs),
  ];
});

export const ingressClassStrategy = defineStrategy<IngressClass>({
  hasGeneration: true,
  defaults({ spec }) {
    if (spec?.parameters !== undefined) spec.parameters.scope ??= "Cluster";
  },
  printer: ingressClassPrinter,
});
