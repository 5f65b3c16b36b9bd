// How a function is declared: its signature, its implementation, and its cost at run time and in the worst case.
import { assert } from "@keelson/base";
import { dynType, listOf, mapOf, namedType, optionalOf, type StaticType, typeOf } from "../check/static-type.ts";
import { type CallEstimate, type Operand, scanCost, type Size } from "../cost/size.ts";
import { sizeOf, type Value } from "../runtime/value.ts";

/** Without these, a call costs one. */
export type Costs = {
  /** Takes what `run` takes. */
  readonly cost?: (...args: never[]) => number;
  readonly estimate?: (...operands: readonly Operand[]) => CallEstimate;
};

export type Overload = Costs & {
  readonly name: string;
  /** Called as `receiver.name(…)`; the receiver is the first parameter. */
  readonly isMember: boolean;
  readonly params: readonly StaticType[];
  readonly result: StaticType;
  /** Takes values of the types of `params`, followed by the `Meter`. */
  readonly run: (...args: never[]) => Value;
};

/** A global function, such as `size(list<A>): int`. A single capital letter is a type parameter. */
export function global(signature: string, run: Overload["run"], costs: Costs = {}): Overload {
  const [name = "", params = "", result = ""] = signature.split(/\(|\): /);
  const [resultType] = parseTypes(result);
  assert(resultType !== undefined, "a signature has a result type");
  return { name, isMember: false, params: parseTypes(params), result: resultType, run, ...costs };
}

/** A member function. `charAt(string, int): string` is called as `"abc".charAt(1)`. */
export function member(signature: string, run: Overload["run"], costs: Costs = {}): Overload {
  return { ...global(signature, run, costs), isMember: true };
}

/** The cost of reading one argument `passes` times. `size` gives the size of the result from that of the argument. */
export function scans(index: number, { passes = 1, size }: { passes?: number; size?: (of: Size) => Size } = {}): Costs {
  return {
    cost: (...args: Value[]) => scanCost(passes * sizeOf(args[index] ?? null)),
    estimate: (...operands) => {
      const read = (operands[index] as Operand).size;
      return { cost: scanCost(passes * read.max), ...(size === undefined ? {} : { size: size(read) }) };
    },
  };
}

function parseTypes(text: string): readonly StaticType[] {
  const tokens: string[] = text.match(/[\w.]+|[<>]/g) ?? [];
  const sequence = (): StaticType[] => {
    const types: StaticType[] = [];
    for (let name = tokens.shift(); name !== undefined && name !== ">"; name = tokens.shift()) {
      const hasParams = tokens[0] === "<" && tokens.shift() !== undefined;
      types.push(hasParams ? genericType(name, sequence()) : simpleType(name));
    }
    return types;
  };
  return sequence();
}

function simpleType(name: string): StaticType {
  return name.length === 1 ? { kind: "parameter", name, params: [] } : namedType(name);
}

function genericType(name: string, [first = dynType, second = dynType]: readonly StaticType[]): StaticType {
  if (name === "map") return mapOf(first, second);
  if (name === "list") return listOf(first);
  return name === "type" ? typeOf(first) : optionalOf(first);
}
