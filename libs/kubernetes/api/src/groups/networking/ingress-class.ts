// The strategy of IngressClass.
import type { IngressClass } from "../../gen/networking-v1.ts";
import { defineStrategy } from "../../strategies/strategy.ts";
import { ageOf, nameOf, none, printer } from "../../tables/printer.ts";
import { dnsLabelProblems, domainPrefixedPathProblems } from "../../validation/names.ts";
import type { Problems } from "../../validation/problems.ts";
import { validateResourceReference } from "./resource-reference.ts";

const controllerBytesMax = 250;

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
  validate: validateIngressClass,
  validateUpdate: ({ spec }, old, problems) =>
    problems.at("spec.controller").immutable(spec?.controller ?? "", old.spec?.controller ?? ""),
  printer: ingressClassPrinter,
});

function validateIngressClass({ spec = {} }: IngressClass, problems: Problems): void {
  problems.at("spec.controller").atMostBytes(spec.controller, controllerBytesMax);
  problems.at("spec.controller").requiredText(spec.controller, domainPrefixedPathProblems);
  if (spec.parameters === undefined) return;
  const { namespace, scope } = spec.parameters;
  const at = problems.at("spec.parameters");
  validateResourceReference(spec.parameters, at);
  at.at("scope").optionalOneOf(scope, ["Cluster", "Namespace"]);
  if (scope === "Cluster" && namespace !== undefined)
    at.at("namespace").forbidden("`parameters.scope` is set to 'Cluster'");
  if (scope !== "Namespace") return;
  if (namespace === undefined) at.at("namespace").required("`parameters.scope` is set to 'Namespace'");
  at.at("namespace").optionalText(namespace, dnsLabelProblems);
}
