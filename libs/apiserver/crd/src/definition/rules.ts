// Validates the x-kubernetes-validations of a schema that is being written: their fields, that they compile, and that
// their estimated cost is within the limits.
import { Problems } from "@keelson/api";
import { occurrencesMax, type OpenApiSchema } from "@keelson/cel";
import { ruleCostMax, schemaCostMax } from "../limits.ts";
import { resolveFieldPath } from "../schema/field-path.ts";
import type { Rule, Schema } from "../schema/schema.ts";
import { type CompiledRule, compileRules } from "../validation/compiled-rules.ts";

const reasons = ["FieldValueDuplicate", "FieldValueForbidden", "FieldValueInvalid", "FieldValueRequired"];
const lineBreak = /[\n\r]/;

export function validateRuleFields(schema: Schema, problems: Problems): void {
  problems.at("x-kubernetes-validations").each(schema["x-kubernetes-validations"], (rule, at) => {
    const { messageExpression = "", fieldPath = "" } = rule;
    validateMessage(rule, at);
    if (isBlank(messageExpression))
      at.at("messageExpression").required("messageExpression must be non-empty if specified");
    at.at("reason").optionalOneOf(rule.reason, reasons);
    if (isBlank(fieldPath)) at.at("fieldPath").invalid(fieldPath, "must be non-empty if specified");
    if (lineBreak.test(fieldPath)) at.at("fieldPath").invalid(fieldPath, "must not contain line breaks");
    if (!resolveFieldPath(fieldPath, schema).ok) at.at("fieldPath").invalid(fieldPath, "must be a valid path");
  });
}

function isBlank(text: string): boolean {
  return text !== "" && text.trim() === "";
}

function validateMessage({ rule, message = "" }: Rule, problems: Problems): void {
  const at = problems.at("message");
  if (rule.trim() === "") problems.at("rule").required("rule is not specified");
  else if (isBlank(message)) at.invalid(message, "must be non-empty if specified");
  else if (lineBreak.test(message.trim())) at.invalid(message, "must not contain line breaks");
  else if (message === "" && lineBreak.test(rule.trim()))
    at.required("message must be specified if rule contains line breaks");
}

type Place = {
  readonly isRoot: boolean;
  readonly uncorrelatable: string | undefined;
  readonly occurrences: number | undefined;
};

/** The expressions that are named when a schema is over its limit. */
const contributorsMax = 4;

/** Compiles the rules of one schema, place by place, and adds up their cost. */
export class RuleChecks {
  /** Held back until `report`, because they must not keep the rules of the enclosing values from being compiled. */
  readonly #problems = new Problems();
  readonly #costs: { readonly path: string; readonly cost: number }[] = [];

  check(schema: Schema, place: Place, { path }: Problems): void {
    if ((schema["x-kubernetes-validations"] ?? []).length === 0) return;
    const at = this.#problems.elsewhere(path).at("x-kubernetes-validations");
    const { type, rules } = compileRules(schema, { isRoot: place.isRoot, isNew: true });
    if (type.isUntyped === true)
      return at.invalidUnquoted(
        "rules need a schema with a type, which x-kubernetes-preserve-unknown-fields alone does not give",
      );
    const occurrences = place.occurrences ?? occurrencesMax(schema as OpenApiSchema);
    at.each(rules, (compiled, own) => {
      const { rule, condition, message } = compiled;
      if (condition.ok) this.#charge("rule", condition.program.estimateCost(type) * occurrences, own);
      else own.at("rule").invalid(rule, condition.problem);
      if (condition.ok && message?.ok === true)
        this.#charge("messageExpression", message.program.estimateCost(type), own);
      if (condition.ok && message?.ok === false) own.at("messageExpression").invalid(rule, message.problem);
      validateOldSelf(compiled, place, own);
    });
  }

  /** `problems` is at the root of the schema. */
  report(problems: Problems): void {
    problems.add(this.#problems.found);
    const total = this.#costs.reduce((sum, { cost }) => sum + cost, 0);
    if (total <= schemaCostMax) return;
    const largest = this.#costs.filter(({ cost }) => cost >= schemaCostMax / 100).sort((a, b) => b.cost - a.cost);
    for (const { path } of largest.slice(0, contributorsMax))
      problems
        .elsewhere(path)
        .forbidden("contributed to estimated rule cost total exceeding cost limit for entire OpenAPIv3 schema");
    problems.forbidden(
      overBudget(
        "x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema",
        total / schemaCostMax,
      ),
    );
  }

  #charge(field: "rule" | "messageExpression", cost: number, problems: Problems): void {
    const at = problems.at(field);
    if (cost > ruleCostMax) at.forbidden(overBudget(`estimated ${field} cost`, cost / ruleCostMax));
    this.#costs.push({ path: at.path, cost });
  }
}

function validateOldSelf({ rule, isTransition }: CompiledRule, { uncorrelatable }: Place, problems: Problems): void {
  if (isTransition && uncorrelatable !== undefined)
    problems
      .at("rule")
      .invalid(
        rule.rule,
        `oldSelf cannot be used on the uncorrelatable portion of the schema within ${uncorrelatable}`,
      );
  if (!isTransition && rule.optionalOldSelf !== undefined)
    problems.at("optionalOldSelf").invalid(rule.optionalOldSelf, "may not be set if oldSelf is not used in rule");
}

function overBudget(what: string, ratio: number): string {
  const factor = ratio > 100 ? "more than 100" : ratio.toFixed(ratio < 1.5 ? 6 : 1);
  return `${what} exceeds budget by factor of ${factor}x (try simplifying the rule, or adding maxItems, maxProperties, and maxLength where arrays, maps, and strings are declared)`;
}
