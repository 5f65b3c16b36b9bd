// Estimates the worst-case cost of an expression from the size limits in a schema. The result has to equal Kubernetes'
// estimate, which decides whether a CustomResourceDefinition is accepted; CRD authors tune their limits to it.
import { type CelType, fieldsOf } from "../cel-type.ts";
import type { Checked, Notes } from "../check/checker.ts";
import { durationName, optionalName, paramOf, type StaticType, timestampName } from "../check/static-type.ts";
import { codePointsOf } from "../runtime/text.ts";
import { sizeOf } from "../runtime/value.ts";
import { accumulator, type ExprOf, optionalReceiver } from "../syntax/ast.ts";
import { exactly, literalCosts, type Operand, type Size, unbounded, union, unknownSize, upTo } from "./size.ts";

type Estimate = {
  readonly cost: number;
  /** Where the value is in the schema: a variable, then field names, `@items`, `@keys` and `@values`. */
  readonly path?: readonly string[] | undefined;
  readonly size?: Size | undefined;
  /** The sizes inside a list or map that the expression builds. */
  readonly entries?: Entries | undefined;
};

type Entries = { readonly isList: boolean; readonly key: Size; readonly value: Size };
type Scope = ReadonlyMap<string, Omit<Estimate, "cost">>;

/** Every variable is taken to have the type `root`, as `self` and `oldSelf` do. */
export function estimateCost(node: Checked, root: CelType): number {
  return new Estimator(root).estimate(node, new Map()).cost;
}

class Estimator {
  readonly #root: CelType;

  constructor(root: CelType) {
    this.#root = root;
  }

  estimate(node: Checked, scope: Scope): Estimate {
    const found = this.#byKind(node, scope);
    const size = found.size ?? this.#sizeAt(found.path) ?? sizeOfScalar(node.type);
    return { ...found, size, cost: Math.min(found.cost, unbounded) };
  }

  #byKind(node: Checked, scope: Scope): Estimate {
    switch (node.kind) {
      case "literal": {
        const { value } = node;
        return { cost: 0, size: exactly(typeof value === "string" ? codePointsOf(value).length : sizeOf(value)) };
      }
      case "ident": {
        const local = node.isLocal === true ? scope.get(node.name) : undefined;
        if (local === undefined) return { cost: 1, path: [node.name] };
        return { ...local, cost: 1, size: this.#sizeAt(local.path) ?? sizeOfScalar(node.type) ?? local.size };
      }
      case "select": {
        const { cost, path = [] } = this.estimate(node.operand, scope);
        if (node.isTest) return { cost };
        const { kind } = node.operand.type;
        return { cost: cost + (kind === "map" || kind === "struct" ? 1 : 0), path: [...path, node.field] };
      }
      case "call":
        return this.#call(node, scope);
      case "list": {
        const items = node.items.map(({ value }) => this.estimate(value, scope));
        const entries = { isList: true, key: exactly(1), value: sizeOfAny(items) };
        return { cost: literalCosts.list + costOfAll(items), size: exactly(items.length), entries };
      }
      case "map": {
        const keys = node.entries.map(({ key }) => this.estimate(key, scope));
        const values = node.entries.map(({ value }) => this.estimate(value, scope));
        const entries = { isList: false, key: sizeOfAny(keys), value: sizeOfAny(values) };
        return { cost: literalCosts.map + costOfAll(keys) + costOfAll(values), size: exactly(keys.length), entries };
      }
      case "struct":
        return { cost: literalCosts.struct + costOfAll(node.fields.map(({ value }) => this.estimate(value, scope))) };
      case "bind":
        return this.#bind(node, scope);
      case "comprehension":
        return this.#comprehension(node, scope);
    }
  }

  #call(node: ExprOf<"call", Notes>, scope: Scope): Estimate {
    const args = node.args.map((arg) => this.estimate(arg, scope));
    const none: Estimate = { cost: 0 };
    const [first = none, second = none, third = none] = args;
    switch (node.name) {
      case "_&&_":
      case "_||_":
        return { cost: costOfAll(args) };
      case "_?_:_": {
        const cost = first.cost + Math.max(second.cost, third.cost);
        return { cost, size: sizeOfAny([second, third]), entries: entriesOfEither(second, third) };
      }
      case "dyn":
        return { cost: 1 + first.cost, size: first.size, entries: first.entries };
      case "_[_]": {
        const container = node.overloads?.findLast(({ params }) => params[0]?.name !== optionalName)?.params[0];
        if (container === undefined) break;
        const path = [...(first.path ?? []), container.kind === "list" ? "@items" : "@values"];
        return { cost: 1 + costOfAll(args), path, size: first.entries?.value };
      }
      default:
    }
    const operands = node.args.map((arg, index) => this.#operand(arg, args[index] ?? none));
    const calls = (node.overloads ?? []).map(({ estimate }) => estimate?.(...operands) ?? { cost: 1 });
    const sizes = calls.flatMap(({ size }) => size ?? []);
    return {
      cost: costOfAll(args) + (calls.length === 0 ? 1 : Math.max(...calls.map(({ cost }) => cost))),
      size: sizes.length === 0 ? undefined : sizes.reduce(union),
      entries: node.name === "_+_" ? entriesOfEither(first, second) : undefined,
    };
  }

  #operand(node: Checked, { size = unknownSize, path }: Estimate): Operand {
    const itemSize = (path === undefined ? undefined : this.#sizeAt([...path, "@items"])) ?? unknownSize;
    return { type: node.type, size, itemSize, literal: node.kind === "literal" ? node.value : undefined };
  }

  #bind(node: ExprOf<"bind", Notes>, scope: Scope): Estimate {
    const value = this.estimate(node.value, scope);
    const { cost, size, entries } = this.estimate(node.result, new Map(scope).set(node.name, value));
    // cel-go writes a binding as a comprehension over an empty list. For `optMap`, it repeats the receiver instead,
    // which is used twice.
    if (node.name === optionalReceiver) return { cost: cost + 2 * (value.cost - 1), size, entries };
    return { cost: literalCosts.list + value.cost + cost, size, entries };
  }

  #comprehension(node: ExprOf<"comprehension", Notes>, scope: Scope): Estimate {
    const range = this.estimate(node.range, scope);
    const initial = this.estimate(node.initial, scope);
    const { path = [], entries, size: count = unknownSize } = range;
    const isList = entries?.isList ?? node.range.type.kind === "list";
    const key = { path: [...path, isList ? "@indices" : "@keys"], size: entries?.key };
    const value = { path: [...path, isList ? "@items" : "@values"], size: entries?.value };
    const [first = "", second] = node.variables;
    const inner = new Map(scope).set(accumulator, initial).set(first, isList && second === undefined ? value : key);
    if (second !== undefined) inner.set(second, value);
    const step = this.estimate(node.step, inner);
    const loop = count.max * (this.estimate(node.condition, inner).cost + step.cost);
    const cost = range.cost + initial.cost + loop + this.estimate(node.result, inner).cost;
    return node.initial.kind === "literal"
      ? { cost, size: initial.size }
      : { cost, size: count, entries: step.entries };
  }

  /** A type without a limit of its own, such as an object or a map's key, has size zero. */
  #sizeAt(path: readonly string[] | undefined): Size | undefined {
    if (path === undefined) return undefined;
    let type: CelType | undefined = this.#root;
    for (const step of path.slice(1)) type = type === undefined ? undefined : typeBelow(type, step);
    return type === undefined ? undefined : upTo(type.sizeMax ?? 0);
  }
}

function typeBelow(type: CelType, step: string): CelType | undefined {
  if (type.kind === "object") return Object.hasOwn(fieldsOf(type), step) ? fieldsOf(type)[step] : undefined;
  if (type.kind === "map" && step === "@keys") return { kind: "string" };
  return (type.kind === "list" || type.kind === "map") && (step === "@items" || step === "@values")
    ? type.of
    : undefined;
}

function sizeOfScalar(type: StaticType): Size | undefined {
  if (type.name === optionalName) return sizeOfScalar(paramOf(type));
  return ["bool", "double", "int", "uint", durationName, timestampName].includes(type.name) ? exactly(1) : undefined;
}

function costOfAll(estimates: readonly Estimate[]): number {
  return estimates.reduce((total, { cost }) => total + cost, 0);
}

function sizeOfAny(estimates: readonly Estimate[]): Size {
  return estimates.length === 0 ? exactly(0) : estimates.map(({ size }) => size ?? unknownSize).reduce(union);
}

function entriesOfEither({ entries: a }: Estimate, { entries: b }: Estimate): Entries | undefined {
  if (a === undefined || b === undefined) return undefined;
  return { isList: a.isList, key: union(a.key, b.key), value: union(a.value, b.value) };
}
