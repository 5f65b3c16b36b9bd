// Match conditions: a webhook or policy applies only if all are true. A false condition takes precedence over an error
// in another.
import { Cel, type CelProgram } from "@keelson/cel";
import type { MatchCondition } from "@keelson/api";
import { conditionVariables, once } from "./subject-values.ts";

export type ConditionMatch = { readonly matches: boolean } | { readonly matches: undefined; readonly problem: string };

type Values = Readonly<Record<string, unknown>>;

export type Conditions = (values: Values) => ConditionMatch;

const webhookCel = once(() => new Cel(conditionVariables));

/** Compiles conditions with `cel`. A compile error is reported on evaluation. */
export function compileConditions(conditions: readonly MatchCondition[], cel: Cel = webhookCel()): Conditions {
  const compiled = conditions.map(({ expression }) => ({
    expression,
    program: cel.compile(expression, { returns: ["bool"] }),
  }));
  return (values) => {
    const problems: string[] = [];
    for (const { expression, program } of compiled) {
      const result = program.ok ? runCondition(program.program, values) : program.problem;
      if (result === false) return { matches: false };
      if (result !== true) problems.push(evaluationError(expression, result));
    }
    if (problems.length === 0) return { matches: true };
    const all = problems.join(", ");
    return { matches: undefined, problem: problems.length === 1 ? all : `[${all}]` };
  };
}

/** Returns upstream's message for an expression that could not be evaluated. */
export function evaluationError(expression: string, problem: string): string {
  return `expression '${expression}' resulted in error: ${problem}`;
}

function runCondition(program: CelProgram, values: Values): boolean | string {
  const result = program.run(values);
  if (!result.ok) return result.problem;
  return typeof result.value === "boolean" ? result.value : "the expression did not evaluate to a boolean";
}
