// Compiles and evaluates expressions: parse, check types, plan. Evaluation is metered and stops at a cost limit.
import { type CelType, celTypeName } from "./cel-type.ts";
import { check, type CheckResult, type Declarations } from "./check/checker.ts";
import { literalIssues } from "./check/literals.ts";
import {
  declaredTypeOf,
  formatType,
  isSameType,
  namedType,
  type StaticType,
  staticTypeOf,
} from "./check/static-type.ts";
import { estimateCost } from "./cost/estimate.ts";
import { CelAuthorizer, resourceCheckType } from "./library/authorizer.ts";
import { constantOf, overloadsOf } from "./library/library.ts";
import { declareStruct } from "./library/structs.ts";
import { expressionCostMax, expressionLengthMax } from "./limits.ts";
import { EvaluationFailure, fail } from "./runtime/failure.ts";
import { Meter, OverBudget } from "./runtime/meter.ts";
import { constantProblem, type Evaluate, plan } from "./runtime/planner.ts";
import type { Value } from "./runtime/value.ts";
import { FatalIssue, formatIssues, type Issue } from "./syntax/issues.ts";
import { parse } from "./syntax/parser.ts";
import { valueOfComputed, valueOfJson } from "./values.ts";

export type CompileOptions = {
  /** What the expression may return, as kinds or as whole types; default anything. */
  readonly returns?: readonly (CelType["kind"] | CelType)[];
  /**
   * The expression is being written, and has to be valid in Kubernetes. Otherwise it may also use what earlier releases
   * accepted, which the README lists.
   */
  readonly isNew?: boolean;
};

export type CelOptions = {
  /** Type names that expressions may use in struct literals, such as `Object{spec: …}`; the results are maps. */
  readonly structs?: readonly string[];
};

export type RunOptions = {
  /** Default: the limit of one expression. */
  readonly costMax?: number;
};

export type CompileResult =
  | { readonly ok: true; readonly program: CelProgram }
  | { readonly ok: false; readonly problem: string };

export type CelResult =
  | { readonly ok: true; readonly value: unknown; readonly cost: number }
  | { readonly ok: false; readonly problem: string; readonly cost: number; readonly isOverBudget: boolean };

type Variables = Readonly<Record<string, CelType>>;

/** Declared along with a variable of type `authorizer`. */
const requestResource = ".requestResource";

/** An environment for expressions over the same variables. */
export class Cel {
  readonly #variables: Variables;
  readonly #structs: readonly string[];

  constructor(variables: Variables, { structs = [] }: CelOptions = {}) {
    this.#variables = variables;
    this.#structs = structs;
  }

  /** Type-checks an expression. Errors have the wording and position that Kubernetes gives. */
  compile(expression: string, { returns, isNew = false }: CompileOptions = {}): CompileResult {
    if (expression.length > expressionLengthMax)
      return { ok: false, problem: `the expression is longer than ${expressionLengthMax} characters` };
    const failed = (issues: readonly Issue[]): CompileResult => ({
      ok: false,
      problem: `compilation failed: ${formatIssues(expression, issues)}`,
    });
    try {
      const checked = check(parse(expression, { allowsBind: !isNew }), this.#declarations(isNew));
      const issues = checked.issues.length === 0 && isNew ? literalIssues(checked.root) : checked.issues;
      if (issues.length > 0) return failed(issues);
      const problem =
        resultProblem(checked.root.type, returns, isNew) ?? (isNew ? constantProblem(checked.root) : undefined);
      return problem === undefined
        ? { ok: true, program: new CelProgram(checked, this.#variables) }
        : { ok: false, problem };
    } catch (error) {
      if (error instanceof FatalIssue) return failed([error]);
      throw error;
    }
  }

  #declarations(isNew: boolean): Declarations {
    const declared = (name: string): CelType | undefined =>
      Object.hasOwn(this.#variables, name) ? this.#variables[name] : undefined;
    return {
      identifier: (name) => {
        const type = declared(name);
        if (type !== undefined) return { type: staticTypeOf(type, isNew) };
        const isCheck = name.endsWith(requestResource) && declared(ownerOf(name))?.kind === "authorizer";
        return isCheck ? { type: namedType(resourceCheckType) } : constantOf(name);
      },
      overloads: (name) =>
        isNew && name.startsWith("jsonpatch.") && !this.#structs.includes("JSONPatch")
          ? undefined
          : overloadsOf(name, { isNew }),
      struct: (name) => declareStruct(name, this.#structs, !isNew),
      isNullUniversal: !isNew,
    };
  }
}

function ownerOf(name: string): string {
  return name.slice(0, -requestResource.length);
}

function resultProblem(type: StaticType, returns: CompileOptions["returns"], isNew: boolean): string | undefined {
  if (returns === undefined || (type.kind === "dyn" && !isNew)) return undefined;
  const fits = (wanted: CelType["kind"] | CelType): boolean =>
    typeof wanted === "string" ? wanted === declaredTypeOf(type).kind : isSameType(staticTypeOf(wanted, isNew), type);
  if (returns.some(fits)) return undefined;
  const names = returns.map((wanted) =>
    typeof wanted === "string" ? wanted : formatType(staticTypeOf(wanted, isNew)),
  );
  const wanted = names.length === 1 ? names.join() : `one of [${names.join(" ")}]`;
  return `must evaluate to ${wanted}${isNew ? ` but got ${formatType(type)}` : ""}`;
}

export class CelProgram {
  /** The static type of the result. Structs and the types of libraries are `dyn` here. */
  readonly resultType: CelType;
  /** `resultType`, as `celTypeName` writes it. */
  readonly type: string;
  readonly #checked: CheckResult;
  readonly #variables: Variables;
  #evaluate: Evaluate | undefined;

  constructor(checked: CheckResult, variables: Variables) {
    this.#checked = checked;
    this.#variables = variables;
    this.resultType = declaredTypeOf(checked.root.type);
    this.type = celTypeName(this.resultType);
  }

  /** Whether the expression refers to this variable. */
  uses(variable: string): boolean {
    return this.#checked.references.has(variable);
  }

  /** The most that an evaluation can cost if every variable has this type, with the sizes that `typeOfSchema` gives. */
  estimateCost(variableType: CelType): number {
    return estimateCost(this.#checked.root, variableType);
  }

  /**
   * Evaluates on JSON or on results of `celValueOf`. A variable given as a function is evaluated lazily, and must
   * return a result of `celValueOf`.
   */
  run(values: Readonly<Record<string, unknown>>, { costMax = expressionCostMax }: RunOptions = {}): CelResult {
    const meter = new Meter(costMax);
    const known = new Map<string, Value>();
    const variable = (name: string): Value => {
      const value = known.get(name) ?? this.#read(values, name);
      known.set(name, value);
      return value;
    };
    try {
      this.#evaluate ??= plan(this.#checked.root);
      return { ok: true, value: this.#evaluate({ meter, variable, locals: [] }), cost: meter.spent };
    } catch (error) {
      if (!(error instanceof EvaluationFailure || error instanceof OverBudget)) throw error;
      return { ok: false, problem: error.message, cost: meter.spent, isOverBudget: error instanceof OverBudget };
    }
  }

  #read(values: Readonly<Record<string, unknown>>, name: string): Value {
    if (!Object.hasOwn(this.#variables, name)) {
      const owner = this.#read(values, ownerOf(name));
      return (
        (owner instanceof CelAuthorizer ? owner.requestResource : undefined) ?? fail(`no such attribute(s): ${name}`)
      );
    }
    const value = values[name];
    return typeof value === "function"
      ? valueOfComputed((value as () => unknown)())
      : valueOfJson(value, this.#variables[name]);
  }
}
