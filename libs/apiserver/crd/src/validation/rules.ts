// Evaluates x-kubernetes-validations: CEL rules over a value and, on update, its old value. All rules of an object
// share one cost budget.
import { jsonEqual, type Problems } from "@keelson/api";
import { type CelProgram, type CelResult, celValueOf, expressionCostMax, expressionsCostMax } from "@keelson/cel";
import { messageLengthMax } from "../limits.ts";
import { resolveFieldPath } from "../schema/field-path.ts";
import { anywhere, type Rule, type Schema } from "../schema/schema.ts";
import { type CompiledRule, type CompiledRules, compileRules } from "./compiled-rules.ts";
import { eachInner } from "./correlate.ts";

/** Most schemas have no rules anywhere, and are not walked. */
export const hasRules = anywhere((schema) => (schema["x-kubernetes-validations"] ?? []).length > 0);

const compiled = new WeakMap<Schema, CompiledRules>();

type Visit = {
  readonly value: unknown;
  /** Undefined on create, and where the old value cannot be found. */
  readonly old: unknown;
  readonly schema: Schema;
  readonly isRoot?: boolean;
  /** False to hold even an unchanged value to every rule. */
  readonly ratchets?: boolean;
  /** Whether the update leaves the enclosing value as it is. */
  readonly isUnchanged?: boolean;
};

type Variables = Readonly<Record<string, () => unknown>>;

/**
 * Ratcheting: a rule without oldSelf that a value fails does not block an update that leaves the value alone. It is
 * reported as a warning. One walk finds either the errors or the warnings.
 */
export class RuleWalk {
  readonly #wanted: "errors" | "warnings";
  /** Negative once a limit has been reported, which ends the walk. */
  #costLeft = expressionsCostMax;

  constructor(wanted: "errors" | "warnings") {
    this.#wanted = wanted;
  }

  visit(visit: Visit, problems: Problems): void {
    const { value, old, schema, ratchets = true } = visit;
    if (value === null || value === undefined || this.#costLeft < 0 || !hasRules(schema)) return;
    const isUnchanged = ratchets && (visit.isUnchanged === true || (old !== undefined && jsonEqual(value, old)));
    if (schema["x-kubernetes-validations"] !== undefined) this.#runAll({ ...visit, isUnchanged }, problems);
    eachInner(visit, problems, (inner, before, own, at) =>
      this.visit({ value: inner, old: before, schema: own, ratchets, isUnchanged }, at),
    );
  }

  #runAll(visit: Visit, problems: Problems): void {
    const { schema, isRoot = false } = visit;
    const { type, rules } = compiled.get(schema) ?? compileRules(schema, { isRoot, isNew: false });
    compiled.set(schema, { type, rules });
    const old = visit.old ?? undefined;
    const self = once(() => celValueOf(visit.value, type));
    const plain = { self, oldSelf: once(() => celValueOf(old, type)) };
    const optional = { self, oldSelf: once(() => celValueOf(old, { kind: "optional", of: type })) };
    for (const one of rules) {
      const isOptional = one.rule.optionalOldSelf === true;
      const isWarning = visit.isUnchanged === true && !one.isTransition;
      if (this.#costLeft < 0 || one.rule.rule.trim() === "" || isWarning !== (this.#wanted === "warnings")) continue;
      if (!one.isTransition || old !== undefined || isOptional)
        this.#run(one, visit, isOptional ? optional : plain, problems);
    }
  }

  #run({ rule, condition, message }: CompiledRule, visit: Visit, variables: Variables, problems: Problems): void {
    const { type = "" } = visit.schema;
    if (!condition.ok) return problems.invalid(type, `rule compile error: ${condition.problem}`);
    const result = this.#evaluate(condition.program, variables);
    const name = (rule.message || rule.rule).trim();
    if (!result.ok) {
      // An object that an earlier release stored may hold a value on which the rule cannot be evaluated.
      const isTolerated = visit.isUnchanged === true && this.#wanted === "errors" && !result.isOverBudget;
      if (!isTolerated) problems.invalid(type, describeFailure(result, name));
      return;
    }
    if (result.value === true) return;
    const text = message?.ok === true ? this.#evaluate(message.program, variables) : undefined;
    const path = resolveFieldPath(rule.fieldPath ?? "", visit.schema);
    const at = path.ok && path.path !== "" ? problems.at(path.path) : problems;
    if (text?.ok === false && text.isOverBudget) {
      const expression = JSON.stringify(rule.messageExpression);
      at.invalid(
        type,
        `no further validation rules will be run due to call cost exceeds limit for messageExpression: ${expression}`,
      );
    } else reject(rule, usableMessage(text) ?? (rule.message ? name : `failed rule: ${name}`), visit, at);
  }

  #evaluate(program: CelProgram, variables: Variables): CelResult {
    const costMax = Math.min(expressionCostMax, this.#costLeft);
    const result = program.run(variables, { costMax });
    if (result.ok || !result.isOverBudget) {
      this.#costLeft -= result.cost;
      return result;
    }
    this.#costLeft = -1;
    return costMax < expressionCostMax ? { ...result, problem: outOfBudget } : result;
  }
}

const outOfBudget = "validation failed due to running out of cost budget, no further validation rules will be run";

function once(compute: () => unknown): () => unknown {
  let value: unknown;
  return () => (value ??= compute());
}

function describeFailure({ problem, isOverBudget }: CelResult & { readonly ok: false }, name: string): string {
  if (problem === outOfBudget) return problem;
  if (isOverBudget)
    return `'${problem}': no further validation rules will be run due to call cost exceeds limit for rule: ${name}`;
  if (!problem.startsWith("no such overload")) return `${problem} evaluating rule: ${name}`;
  return `'${problem}': call arguments did not match a supported operator, function or macro signature for rule: ${name}`;
}

function usableMessage(result: CelResult | undefined): string | undefined {
  const text = result?.ok === true && typeof result.value === "string" ? result.value.trim() : "";
  return text === "" || text.includes("\n") || text.length > messageLengthMax ? undefined : text;
}

/** Only a scalar is quoted. */
function reject({ reason }: Rule, message: string, { value, schema }: Visit, problems: Problems): void {
  const isScalar = schema.type !== "object" && schema.type !== "array";
  if (reason === "FieldValueForbidden") problems.forbidden(message);
  else if (reason === "FieldValueRequired") problems.required(message);
  else if (reason === "FieldValueDuplicate" && isScalar) problems.duplicate(value);
  else if (reason === "FieldValueDuplicate")
    problems.add([{ type: reason, field: problems.path, message: "Duplicate value" }]);
  else if (isScalar) problems.invalid(value, message);
  else problems.invalidUnquoted(message);
}
