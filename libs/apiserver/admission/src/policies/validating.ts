// ValidatingAdmissionPolicy: compiles its expressions once and evaluates them for each request.
import { Cel, type CelProgram, type CelType, celValueOf, expressionsCostMax } from "@keelson/cel";
import type { KubeObject, ValidatingAdmissionPolicySpec } from "@keelson/api";
import { compileConditions, type Conditions, evaluationError } from "./conditions.ts";
import { once, policyVariables } from "./subject-values.ts";
import { lazyVariables, type NamedProgram } from "./variables.ts";

/** One failed validation, or an expression that could not be evaluated. */
export type PolicyFinding = {
  readonly message: string;
  /** Reason of the Status; `Invalid` where the policy names none. */
  readonly reason: string;
  /** Index in `validations`; undefined for errors of the policy as a whole. */
  readonly index: number | undefined;
  /** True when the policy itself failed. With the failurePolicy Ignore, the finding then has no effect. */
  readonly isError: boolean;
  /** True for an error that denies the request even if the binding only warns or audits. */
  readonly overridesActions?: boolean;
};

export type PolicyOutcome = {
  readonly matches: boolean;
  readonly findings: readonly PolicyFinding[];
  readonly annotations: Readonly<Record<string, string>>;
};

type Values = Readonly<Record<string, unknown>>;

type Rule = {
  readonly expression: string;
  readonly program: ReturnType<Cel["compile"]>;
  readonly message: string;
  readonly messageProgram: ReturnType<Cel["compile"]> | undefined;
  readonly reason: string;
};

const passed: PolicyOutcome = { matches: true, findings: [], annotations: {} };

/** A compiled policy. Call `evaluate` once per parameter object. */
export class CompiledPolicy {
  readonly #conditions: Conditions;
  readonly #variables: readonly NamedProgram[];
  readonly #rules: readonly Rule[];
  readonly #annotations: readonly (NamedProgram & { readonly expression: string })[];

  constructor(spec: ValidatingAdmissionPolicySpec) {
    const { variables = [], validations = [], auditAnnotations = [] } = spec;
    const declared = policyVariables(spec.paramKind !== undefined);
    const fields: Record<string, CelType> = {};
    const conditionsCel = once(() => new Cel(declared));
    this.#conditions = compileConditions(spec.matchConditions ?? [], conditionsCel());
    this.#variables = variables.map(({ name, expression }) => {
      const program = new Cel(withVariables(declared, { ...fields })).compile(expression);
      fields[name] = { kind: "dyn" };
      return { name, program };
    });
    const cel = variables.length === 0 ? conditionsCel() : new Cel(withVariables(declared, fields));
    this.#rules = validations.map(({ expression, message = "", messageExpression = "", reason = "" }) => ({
      expression,
      program: cel.compile(expression, { returns: ["bool"] }),
      message,
      messageProgram: messageExpression === "" ? undefined : cel.compile(messageExpression, { returns: ["string"] }),
      reason: reason === "" ? "Invalid" : reason,
    }));
    this.#annotations = auditAnnotations.map(({ key, valueExpression }) => ({
      name: key,
      expression: valueExpression,
      program: cel.compile(valueExpression, { returns: ["string", "null"] }),
    }));
  }

  /** `params` is undefined for a policy without parameters. */
  evaluate(subject: Values, params: KubeObject | undefined): PolicyOutcome {
    const budget = { left: expressionsCostMax };
    const given: Record<string, unknown> = { ...subject, params: once(() => celValueOf(params)) };
    const match = this.#conditions(given);
    if (match.matches === false) return { ...passed, matches: false };
    if (match.matches === undefined)
      return { ...passed, findings: [{ message: match.problem, reason: "Invalid", index: undefined, isError: true }] };
    const values = { ...given, variables: lazyVariables(this.#variables, given, budget) };
    const findings = this.#rules.flatMap((rule, index) => {
      const found = check(rule, values, budget);
      return found === undefined ? [] : [{ ...found, index }];
    });
    const annotations: Record<string, string> = {};
    for (const { name, expression, program } of this.#annotations) {
      const result = program.ok
        ? runWithin(program.program, values, budget)
        : { ok: false as const, problem: program.problem };
      if (!result.ok) {
        const message = evaluationError(expression, result.problem);
        findings.push({ message, reason: "Invalid", index: this.#rules.length, isError: true, overridesActions: true });
      } else if (typeof result.value === "string") annotations[name] = result.value.trim();
    }
    return { matches: true, findings, annotations };
  }
}

function withVariables(
  declared: Readonly<Record<string, CelType>>,
  fields: Readonly<Record<string, CelType>>,
): Readonly<Record<string, CelType>> {
  return { ...declared, variables: { kind: "object", name: "kubernetes.variables", fields } };
}

function check(rule: Rule, values: Values, budget: { left: number }): Omit<PolicyFinding, "index"> | undefined {
  const { program, expression, reason } = rule;
  if (!program.ok) return { message: program.problem, reason: "Invalid", isError: true };
  const result = runWithin(program.program, values, budget);
  if (!result.ok) return { message: evaluationError(expression, result.problem), reason: "Invalid", isError: true };
  if (result.value === true) return undefined;
  const spoken = rule.messageProgram?.ok === true ? runWithin(rule.messageProgram.program, values, budget) : undefined;
  const said = spoken?.ok === true && typeof spoken.value === "string" ? spoken.value.trim() : "";
  // A multi-line message would look like several messages, so it is ignored.
  const dynamic = said.includes("\n") ? "" : said;
  return { message: dynamic || rule.message || `failed expression: ${expression.trim()}`, reason, isError: false };
}

function runWithin(program: CelProgram, values: Values, budget: { left: number }): ReturnType<CelProgram["run"]> {
  const result = program.run(values, { costMax: Math.min(budget.left, 1_000_000) });
  budget.left -= result.cost;
  return result;
}
