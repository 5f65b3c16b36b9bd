// Evaluates x-kubernetes-validations: CEL rules over a value and, on update, its old value. All rules of an object
// share one cost budget.
import { Cel, type CelProgram, expressionCostMax, expressionsCostMax, typeOfSchema } from "@keelson/cel";
import { isJsonObject, jsonEqual, type Problems } from "@keelson/api";
import { itemsOf, propertyOf, type Schema, typeFields, valuesOf } from "../schema/schema.ts";
import { oldField, oldItems } from "./correlate.ts";

type Rule = NonNullable<Schema["x-kubernetes-validations"]>[number];

export type CompiledRule = {
  readonly rule: Rule;
  readonly program: CelProgram | undefined;
  readonly message: CelProgram | undefined;
  /** A transition rule uses oldSelf, and is skipped if there is no old value. */
  readonly isTransition: boolean;
  /** Why the rule or its message cannot run. */
  readonly problems: { readonly rule?: string; readonly messageExpression?: string };
};

/** Wraps the old value for rules with optionalOldSelf. */
const optionalOf = new Cel({ given: { kind: "dyn" } }).compile("given == null ? optional.none() : optional.of(given)");

/** Longest message that an expression may make (bytes). */
const messageLengthMax = 5_120;

const compiled = new WeakMap<Schema, readonly CompiledRule[]>();
const withRules = new WeakMap<Schema, boolean>();

/** The rules of one schema, compiled when they are first needed. */
export function rulesOf(schema: Schema, isRoot: boolean): readonly CompiledRule[] {
  const rules = schema["x-kubernetes-validations"];
  if (rules === undefined || rules.length === 0) return [];
  let known = compiled.get(schema);
  if (known === undefined) {
    const self = typeOfSchema(schema as never, "Self", isRoot);
    const cel = new Cel({ self, oldSelf: self });
    const optional = rules.some(({ optionalOldSelf }) => optionalOldSelf === true)
      ? new Cel({ self, oldSelf: { kind: "dyn" } })
      : cel;
    known = rules.map((rule) => compileRule(rule.optionalOldSelf === true ? optional : cel, rule));
    compiled.set(schema, known);
  }
  return known;
}

function compileRule(cel: Cel, rule: Rule): CompiledRule {
  const main = cel.compile(rule.rule, { returns: ["bool"] });
  const text = rule.messageExpression ?? "";
  const message = text === "" ? undefined : cel.compile(text, { returns: ["string"] });
  return {
    rule,
    program: main.ok ? main.program : undefined,
    message: message?.ok === true ? message.program : undefined,
    isTransition: /\boldSelf\b/.test(rule.rule.replaceAll(/"(?:[^"\\]|\\.)*"|'(?:[^'\\]|\\.)*'/g, '""')),
    problems: {
      ...(main.ok ? {} : { rule: main.problem }),
      ...(message === undefined || message.ok ? {} : { messageExpression: message.problem }),
    },
  };
}

/** Runs every rule below `schema`; `old` is undefined on create. */
export function validateRules(value: unknown, old: unknown, schema: Schema, problems: Problems): void {
  new RuleWalk().visit({ value, old, schema, isRoot: true }, problems);
}

type Visit = { readonly value: unknown; readonly old: unknown; readonly schema: Schema; readonly isRoot?: boolean };

class RuleWalk {
  #costLeft = expressionsCostMax;

  visit({ value, old, schema, isRoot = false }: Visit, problems: Problems): void {
    if (!hasRules(schema) || value === null || value === undefined || this.#costLeft <= 0) return;
    // Ratcheting: values that the update does not change are not validated.
    if (old !== undefined && jsonEqual(value, old)) return;
    for (const one of rulesOf(schema, isRoot)) this.#run(one, { value, old, schema }, problems);
    if (Array.isArray(value)) {
      const items = itemsOf(schema);
      const before = oldItems(old, schema);
      if (items !== undefined)
        for (const [index, item] of value.entries())
          this.visit({ value: item, old: before(item), schema: items }, problems.index(index));
    } else if (isJsonObject(value)) {
      for (const [name, inner] of Object.entries(value)) {
        const own = propertyOf(schema, name) ?? valuesOf(schema);
        if (own === undefined || (isRoot && typeFields.has(name))) continue;
        this.visit({ value: inner, old: oldField(old, name), schema: own }, problems.at(name));
      }
    }
  }

  #run(
    { rule, program, message, isTransition, problems: broken }: CompiledRule,
    place: Visit,
    problems: Problems,
  ): void {
    const { value, old, schema } = place;
    if (this.#costLeft <= 0 || (isTransition && old === undefined && rule.optionalOldSelf !== true)) return;
    const type = schema.type ?? "";
    if (program === undefined) {
      problems.invalid(type, `rule compile error: ${broken.rule ?? ""}`);
      return;
    }
    const result = this.#evaluate(program, place, rule);
    if (result.ok) {
      if (result.value !== true) refuse(rule, this.#messageOf(rule, message, place), value, type, problems);
      return;
    }
    const text = rule.rule.trim();
    if (result.isOverBudget) {
      this.#costLeft = 0;
      const why = "no further validation rules will be run due to call cost exceeds limit for rule";
      problems.invalid(type, `'${result.problem}': ${why}: ${text}`);
    } else if (result.problem.startsWith("no such overload")) {
      const why = "call arguments did not match a supported operator, function or macro signature for rule";
      problems.invalid(type, `'${result.problem}': ${why}: ${text}`);
    } else problems.invalid(type, `${result.problem} evaluating rule: ${text}`);
  }

  #evaluate(program: CelProgram, { value, old }: Visit, rule: Rule): ReturnType<CelProgram["run"]> {
    const costMax = Math.min(expressionCostMax, this.#costLeft);
    const optional =
      rule.optionalOldSelf === true && optionalOf.ok ? optionalOf.program.run({ given: old }) : undefined;
    const result = program.run({ self: value, oldSelf: optional?.ok === true ? optional.value : old }, { costMax });
    this.#costLeft -= result.cost;
    return result;
  }

  #messageOf(rule: Rule, program: CelProgram | undefined, place: Visit): string {
    const given = rule.message ?? "";
    const plain = given === "" ? `failed rule: ${rule.rule.trim()}` : given.trim();
    if (program === undefined) return plain;
    const made = this.#evaluate(program, place, rule);
    const text = made.ok && typeof made.value === "string" ? made.value.trim() : "";
    return text === "" || text.includes("\n") || text.length > messageLengthMax ? plain : text;
  }
}

function refuse(rule: Rule, message: string, value: unknown, type: string, problems: Problems): void {
  const at = (rule.fieldPath ?? "") === "" ? problems : problems.elsewhere(problems.path + (rule.fieldPath ?? ""));
  switch (rule.reason) {
    case "FieldValueForbidden":
      return at.forbidden(message);
    case "FieldValueRequired":
      return at.required(message);
    case "FieldValueDuplicate":
      return at.duplicate(value);
    default:
      return at.invalid(type, message);
  }
}

/** Most schemas have no rules anywhere: those are not walked. */
function hasRules(schema: Schema): boolean {
  const known = withRules.get(schema);
  if (known !== undefined) return known;
  const inner = [...Object.values(schema.properties ?? {}), valuesOf(schema), itemsOf(schema)];
  const has =
    (schema["x-kubernetes-validations"] ?? []).length > 0 || inner.some((one) => one !== undefined && hasRules(one));
  withRules.set(schema, has);
  return has;
}
