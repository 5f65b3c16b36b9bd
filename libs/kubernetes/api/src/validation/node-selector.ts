// Validation of node selectors, in node affinity, PersistentVolumes and devices.
import type { NodeSelector, NodeSelectorRequirement, NodeSelectorTerm } from "../gen/core-v1.ts";
import { dnsSubdomainProblems, labelKeyProblems, labelValueProblems } from "./names.ts";
import type { Problems } from "./problems.ts";

export function validateNodeSelector({ nodeSelectorTerms: terms }: NodeSelector, problems: Problems): void {
  const at = problems.at("nodeSelectorTerms");
  if ((terms ?? []).length === 0) at.required("must have at least one node selector term");
  at.each(terms, (term, termAt) => {
    validateNodeSelectorTerm(term, termAt);
    termAt.at("matchExpressions").each(term.matchExpressions, ({ values }, expressionAt) => {
      expressionAt.at("values").each(values, (value, valueAt) => valueAt.optionalText(value, labelValueProblems));
    });
  });
}

/** Does not check that values are label values, which upstream does not require of a preferred term. */
export function validateNodeSelectorTerm(term: NodeSelectorTerm, problems: Problems): void {
  problems.at("matchExpressions").each(term.matchExpressions, validateExpression);
  problems.at("matchFields").each(term.matchFields, validateField);
}

function validateExpression({ key, operator, values = [] }: NodeSelectorRequirement, problems: Problems): void {
  const at = problems.at("values");
  if (operator === "In" || operator === "NotIn") {
    if (values.length === 0) at.required("must be specified when `operator` is 'In' or 'NotIn'");
  } else if (operator === "Exists" || operator === "DoesNotExist") {
    if (values.length > 0) at.forbidden("may not be specified when `operator` is 'Exists' or 'DoesNotExist'");
  } else if (operator === "Gt" || operator === "Lt") {
    if (values.length !== 1) at.required("must be specified single value when `operator` is 'Lt' or 'Gt'");
  } else problems.at("operator").invalid(operator, "not a valid selector operator");
  problems.at("key").optionalText(key, labelKeyProblems);
}

function validateField({ key, operator, values = [] }: NodeSelectorRequirement, problems: Problems): void {
  if (operator !== "In" && operator !== "NotIn")
    problems.at("operator").invalid(operator, "not a valid selector operator");
  else if (values.length !== 1)
    problems.at("values").required("must be only one value when `operator` is 'In' or 'NotIn' for node field selector");
  if (key !== "metadata.name") problems.at("key").invalid(key, "not a valid field selector key");
  else problems.at("values").each(values, (value, at) => at.optionalText(value, dnsSubdomainProblems));
}
