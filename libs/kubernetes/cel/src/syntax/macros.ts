// Expands macros into comprehensions. The shape of each expansion determines its cost, so it is the one that the
// language definition and cel-go's extensions specify.
import type { Value } from "../runtime/value.ts";
import { accumulator, type Expr, type ExprOf, optionalReceiver } from "./ast.ts";
import { FatalIssue } from "./issues.ts";

type Call = ExprOf<"call">;
type Fold = Pick<ExprOf<"comprehension">, "initial" | "condition" | "step" | "result">;
type MakeFold = (build: Builder, body: Expr, first: string) => Fold;

/** Makes nodes that have the position of the macro. */
class Builder {
  readonly at: number;
  constructor(at: number) {
    this.at = at;
  }
  literal(value: Value): Expr {
    return { kind: "literal", value, at: this.at };
  }
  ident(name = accumulator): Expr {
    return { kind: "ident", name, at: this.at };
  }
  call(name: string, ...args: readonly Expr[]): Expr {
    return { kind: "call", name, isMember: false, args, at: this.at };
  }
  member(name: string, ...args: readonly Expr[]): Expr {
    return { kind: "call", name, isMember: true, args, at: this.at };
  }
  list(...values: readonly Expr[]): Expr {
    return { kind: "list", items: values.map((value) => ({ value, isOptional: false })), at: this.at };
  }
  bind(name: string, value: Expr, result: Expr): Expr {
    return { kind: "bind", name, value, result, at: this.at };
  }
  /** A fold that visits every element and returns the accumulator. */
  collect(initial: Expr, step: Expr): Fold {
    return { initial, condition: this.literal(true), step, result: this.ident() };
  }
  filtered(fold: Fold, filter: Expr): Fold {
    return { ...fold, step: this.call("_?_:_", filter, fold.step, this.ident()) };
  }
}

const all: MakeFold = (build, body) => ({
  ...build.collect(build.literal(true), build.call("_&&_", build.ident(), body)),
  condition: build.call("@not_strictly_false", build.ident()),
});

const exists: MakeFold = (build, body) => ({
  ...build.collect(build.literal(false), build.call("_||_", build.ident(), body)),
  condition: build.call("@not_strictly_false", build.call("!_", build.ident())),
});

const existsOne: MakeFold = (build, body) => ({
  ...build.filtered(build.collect(build.literal(0n), build.call("_+_", build.ident(), build.literal(1n))), body),
  result: build.call("_==_", build.ident(), build.literal(1n)),
});

const toList: MakeFold = (build, body) =>
  build.collect(build.list(), build.call("_+_", build.ident(), build.list(body)));

const filter: MakeFold = (build, body, first) => build.filtered(toList(build, build.ident(first), first), body);

const toMap = (build: Builder, ...inserted: readonly Expr[]): Fold =>
  build.collect({ kind: "map", entries: [], at: build.at }, build.call("cel.@mapInsert", build.ident(), ...inserted));

const toValues: MakeFold = (build, body, first) => toMap(build, build.ident(first), body);

const toEntries: MakeFold = (build, body) => toMap(build, body);

/** By name and number of arguments. An argument between the variables and the body is a filter. */
const comprehensions: ReadonlyMap<string, readonly [variables: number, fold: MakeFold]> = new Map([
  ["all/2", [1, all]],
  ["all/3", [2, all]],
  ["exists/2", [1, exists]],
  ["exists/3", [2, exists]],
  ["exists_one/2", [1, existsOne]],
  ["exists_one/3", [2, existsOne]],
  ["existsOne/3", [2, existsOne]],
  ["filter/2", [1, filter]],
  ["map/2", [1, toList]],
  ["map/3", [1, toList]],
  ["transformList/3", [2, toList]],
  ["transformList/4", [2, toList]],
  ["transformMap/3", [2, toValues]],
  ["transformMap/4", [2, toValues]],
  ["transformMapEntry/3", [2, toEntries]],
  ["transformMapEntry/4", [2, toEntries]],
]);

/** Undefined if `call` is not a macro. Throws `FatalIssue` if its arguments have the wrong form. */
export function expandMacro(call: Call, allowsBind: boolean): Expr | undefined {
  const [target, ...args] = call.args;
  if (target === undefined) return undefined;
  if (!call.isMember) return call.name === "has" && args.length === 0 ? presenceTest(target, call.at) : undefined;
  const [variable, second, third] = args;
  if (variable === undefined || second === undefined) return undefined;
  const build = new Builder(call.at);
  const signature = `${call.name}/${args.length}`;
  switch (signature) {
    case "optMap/2":
    case "optFlatMap/2": {
      const bound = build.bind(nameOf(variable), build.member("value", build.ident(optionalReceiver)), second);
      const present = call.name === "optMap" ? build.call("optional.of", bound) : bound;
      const hasValue = build.member("hasValue", build.ident(optionalReceiver));
      return build.bind(optionalReceiver, target, build.call("_?_:_", hasValue, present, build.call("optional.none")));
    }
    case "sortBy/2": {
      const keys = comprehension(build, build.ident("@unsorted"), args, [1, toList]);
      return build.bind("@unsorted", target, build.member("@sortByAssociatedKeys", build.ident("@unsorted"), keys));
    }
    case "bind/3":
      if (!allowsBind || third === undefined || target.kind !== "ident" || target.name !== "cel") return undefined;
      return build.bind(nameOf(variable), second, third);
    default: {
      const form = comprehensions.get(signature);
      return form === undefined ? undefined : comprehension(build, target, args, form);
    }
  }
}

function presenceTest(argument: Expr, at: number): Expr {
  if (argument.kind !== "select") throw new FatalIssue(argument.at, "invalid argument to has() macro");
  return { ...argument, isTest: true, at };
}

function comprehension(
  build: Builder,
  range: Expr,
  args: readonly Expr[],
  [count, makeFold]: readonly [number, MakeFold],
): Expr {
  const variables = args.slice(0, count).map(nameOf);
  const [first = "", second] = variables;
  if (first === second) throw new FatalIssue(args[1]?.at ?? build.at, `duplicate variable name: ${first}`);
  const [body, condition] = args.slice(count).reverse() as [Expr, Expr?];
  const fold = makeFold(build, body, first);
  const parts = condition === undefined ? fold : build.filtered(fold, condition);
  return { kind: "comprehension", variables, range, ...parts, at: build.at };
}

function nameOf(variable: Expr): string {
  if (variable.kind !== "ident") throw new FatalIssue(variable.at, "argument must be a simple name");
  if (variable.name === "__result__")
    throw new FatalIssue(variable.at, "iteration variable overwrites accumulator variable");
  return variable.name;
}
