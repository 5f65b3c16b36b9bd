// Compiles and evaluates expressions. Each is parsed twice: with the declared types, to report errors before anything
// is stored, and without, to run on the actual values. Evaluation is metered and stops at a cost limit.
import { Environment, EvaluationError, ParseError, TypeError as CelTypeError } from "@marcbachmann/cel-js";
import type { CelType } from "./cel-type.ts";
import { declareVariables } from "./declare.ts";
import { Meter, OverBudget } from "./meter.ts";
import { useLinearPatterns } from "./library/regex.ts";
import { library } from "./library/library.ts";
import { expressionCostMax, expressionLengthMax } from "./limits.ts";
import { compileProblem, typeProblem } from "./problems.ts";
import { nameFields, withoutStructs } from "./struct-literals.ts";
import { celValueOf } from "./values.ts";

export type CompileOptions = {
  /** What the expression may return; default anything. */
  readonly returns?: readonly CelType["kind"][];
};

export type CelOptions = {
  /** Type names that expressions may use in struct literals, such as `Object{spec: …}`; the results are maps. */
  readonly structs?: readonly string[];
};

export type RunOptions = {
  /** Default: the limit of one expression. */
  readonly costMax?: number;
};

export type CelResult =
  | { readonly ok: true; readonly value: unknown; readonly cost: number }
  | { readonly ok: false; readonly problem: string; readonly cost: number; readonly isOverBudget: boolean };

type Parsed = ReturnType<Environment["parse"]>;

/** An environment for expressions over the same variables. It is expensive to build, so reuse it. */
export class Cel {
  readonly #variables: Readonly<Record<string, CelType>>;
  readonly #typed: Environment;
  readonly #running: Environment;
  readonly #structs: readonly string[];

  constructor(variables: Readonly<Record<string, CelType>>, { structs = [] }: CelOptions = {}) {
    this.#structs = structs;
    this.#variables = variables;
    this.#typed = declareVariables(library().clone(), variables);
    this.#running = library().clone();
    for (const name of Object.keys(variables)) this.#running.registerVariable(name, "dyn");
  }

  /** Type-checks an expression. Errors have the wording and position that Kubernetes gives. */
  compile(
    expression: string,
    { returns }: CompileOptions = {},
  ): { readonly ok: true; readonly program: CelProgram } | { readonly ok: false; readonly problem: string } {
    if (expression.length > expressionLengthMax)
      return { ok: false, problem: `the expression is longer than ${expressionLengthMax} characters` };
    try {
      const typed = this.#parse(this.#typed, expression);
      const checked = typed.check();
      if (!checked.valid) return { ok: false, problem: compileProblem(expression, checked.error) };
      const problem = typeProblem(checked.type ?? "dyn", returns);
      if (problem !== undefined) return { ok: false, problem };
      const running = this.#parse(this.#running, expression);
      const untyped = running.check();
      if (!untyped.valid) return { ok: false, problem: compileProblem(expression, untyped.error) };
      return { ok: true, program: new CelProgram(running, this.#variables, checked.type ?? "dyn") };
    } catch (error) {
      if (error instanceof ParseError) return { ok: false, problem: compileProblem(expression, error) };
      throw error;
    }
  }

  #parse(environment: Environment, expression: string): Parsed {
    const plain = withoutStructs(expression, this.#structs);
    const parsed = environment.parse(plain.expression);
    nameFields(parsed.ast, plain.structs, environment);
    useLinearPatterns(parsed.ast);
    return parsed;
  }
}

export class CelProgram {
  /** Static type, as `celTypeName` writes it. */
  readonly type: string;
  readonly #parsed: Parsed;
  readonly #variables: Readonly<Record<string, CelType>>;
  readonly #meter: Meter;

  constructor(parsed: Parsed, variables: Readonly<Record<string, CelType>>, type: string) {
    this.#parsed = parsed;
    this.#variables = variables;
    this.#meter = new Meter(parsed.ast);
    this.type = type;
  }

  /**
   * Evaluates on JSON or on results of `celValueOf`. A variable given as a function is evaluated lazily, and must
   * return a result of `celValueOf`.
   */
  run(values: Readonly<Record<string, unknown>>, { costMax = expressionCostMax }: RunOptions = {}): CelResult {
    const context: Record<string, unknown> = {};
    for (const [name, type] of Object.entries(this.#variables)) {
      const value = values[name];
      Object.defineProperty(context, name, {
        get: () => (typeof value === "function" ? (value as () => unknown)() : celValueOf(value, type)),
      });
    }
    const end = this.#meter.begin(costMax);
    try {
      const value: unknown = this.#parsed(context);
      return { ok: true, value, cost: end() };
    } catch (error) {
      const cost = end();
      // A string above V8's maximum length throws a RangeError.
      if (error instanceof OverBudget || error instanceof RangeError || cost > costMax)
        return { ok: false, problem: "operation cancelled: actual cost limit exceeded", cost, isOverBudget: true };
      if (error instanceof EvaluationError || error instanceof CelTypeError)
        return { ok: false, problem: lowerFirst(error.summary), cost, isOverBudget: false };
      throw error;
    }
  }
}

/** `No such key: x` → `no such key: x`, as cel-go writes it. */
function lowerFirst(text: string): string {
  return /^[A-Z][a-z ]/.test(text) ? text.charAt(0).toLowerCase() + text.slice(1) : text;
}
