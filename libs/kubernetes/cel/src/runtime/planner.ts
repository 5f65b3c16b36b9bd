// Turns a checked tree into closures that evaluate it. They charge Kubernetes' run-time cost: one for a variable or a
// field, a base cost for a literal that is not constant, and what the overload says for a call.
import type { Checked, Notes } from "../check/checker.ts";
import { literalCosts } from "../cost/size.ts";
import { buildStruct } from "../library/structs.ts";
import { accumulator, childrenOf, type ExprOf, type Item, optionalReceiver } from "../syntax/ast.ts";
import { access, accessOptionally, isPresent } from "./access.ts";
import { dispatcher } from "./dispatch.ts";
import { EvaluationFailure, fail, noSuchOverload } from "./failure.ts";
import { Meter } from "./meter.ts";
import { isList, isMapping, lookUp, MapValue, Optional, typeNameOf, type Value } from "./value.ts";

/** The state of one evaluation. */
export type Frame = {
  readonly meter: Meter;
  readonly variable: (name: string) => Value;
  /** The variables that macros bind, by depth. An accumulator can hold an error, which a later step may ignore. */
  readonly locals: (Value | EvaluationFailure)[];
};

export type Evaluate = (frame: Frame) => Value;

/** The names of `Frame.locals`. */
type Scope = readonly string[];

const conversions: ReadonlySet<string> = new Set(
  "bool bytes double duration dyn int string timestamp type uint".split(" "),
);

const attributeOperators: ReadonlySet<string> = new Set(["_?_:_", "_[_]", "_[?_]"]);
const keyTypes: ReadonlySet<string> = new Set(["bool", "int", "string", "uint"]);

export function plan(node: Checked, scope: Scope = []): Evaluate {
  if (!isConstant(node)) return planNode(node, scope);
  const evaluate = planNode(node, scope);
  const value = fold(evaluate);
  return value instanceof EvaluationFailure ? evaluate : () => value;
}

/** The error of a constant part that can never be evaluated, such as `int("a")`. */
export function constantProblem(node: Checked): string | undefined {
  const index = node.kind === "call" && node.name === "_[_]" ? node.args[1] : undefined;
  const key = index !== undefined && isConstant(index) ? fold(planNode(index, [])) : "";
  if (!(key instanceof EvaluationFailure) && typeof key !== "number" && !keyTypes.has(typeNameOf(key)))
    return `program instantiation failed: invalid qualifier type: ${typeNameOf(key)}`;
  if (!isConstant(node))
    return childrenOf(node).reduce<string | undefined>((found, child) => found ?? constantProblem(child), undefined);
  const value = fold(planNode(node, []));
  return value instanceof EvaluationFailure ? `program instantiation failed: ${value.message}` : undefined;
}

function fold(evaluate: Evaluate): Value | EvaluationFailure {
  return attempt(evaluate, { meter: new Meter(Infinity), variable: noSuchOverload, locals: [] });
}

/** Literals, and conversions of literals, are evaluated once and cost nothing. */
function isConstant(node: Checked): boolean {
  switch (node.kind) {
    case "literal":
      return true;
    case "ident":
      return node.constant !== undefined;
    case "list":
      return node.items.every(({ value }) => isConstant(value));
    case "map":
      return node.entries.every(({ key, value }) => isConstant(key) && isConstant(value));
    case "call":
      return conversions.has(node.name) && node.args.every(isConstant);
    default:
      return false;
  }
}

function planNode(node: Checked, scope: Scope): Evaluate {
  switch (node.kind) {
    case "literal":
      return () => node.value;
    case "ident":
      return planIdentifier(node, scope, node.name === optionalReceiver ? 0 : 1);
    case "select":
      return planSelect(node, plan(node.operand, scope));
    case "call":
      return planCall(node, scope);
    case "list":
      return planList(node, scope);
    case "map":
      return planEntries(
        node.entries.map((entry) => [plan(entry.key, scope), planItem(entry, scope)]),
        literalCosts.map,
      );
    case "struct": {
      const fields = planEntries(
        node.fields.map((field) => [() => field.name, planItem(field, scope)]),
        literalCosts.struct,
      );
      return (frame) => buildStruct(node.name, fields(frame));
    }
    case "bind": {
      const [value, result] = [plan(node.value, scope), plan(node.result, [...scope, node.name])];
      return (frame) => {
        frame.locals[scope.length] = attempt(value, frame);
        return result(frame);
      };
    }
    case "comprehension":
      return planComprehension(node, scope);
  }
}

function attempt(evaluate: Evaluate, frame: Frame): Value | EvaluationFailure {
  try {
    return evaluate(frame);
  } catch (error) {
    if (error instanceof EvaluationFailure) return error;
    throw error;
  }
}

function planIdentifier({ name, isLocal, constant }: ExprOf<"ident", Notes>, scope: Scope, cost: number): Evaluate {
  if (constant !== undefined) return () => constant;
  const slot = isLocal === true ? scope.lastIndexOf(name) : -1;
  return ({ meter, locals, variable }) => {
    meter.spend(cost);
    const value = slot < 0 ? variable(name) : (locals[slot] as Value | EvaluationFailure);
    if (value instanceof EvaluationFailure) throw value;
    return value;
  };
}

function planSelect({ field, isTest }: ExprOf<"select", Notes>, operand: Evaluate): Evaluate {
  if (isTest) return (frame) => isPresent(operand(frame), field);
  return (frame) => {
    const value = operand(frame);
    if (value !== Optional.none) frame.meter.spend(1);
    return access(value, field);
  };
}

/** The variable at the start of a selection is free in a branch of `?:` and in an index. */
function planAttribute(node: Checked, scope: Scope): Evaluate {
  if (node.kind === "ident") return planIdentifier(node, scope, 0);
  return node.kind === "select" ? planSelect(node, planAttribute(node.operand, scope)) : plan(node, scope);
}

function planCall(node: ExprOf<"call", Notes>, scope: Scope): Evaluate {
  const args = node.args.map((arg, index) =>
    (index > 0 && attributeOperators.has(node.name) ? planAttribute : plan)(arg, scope),
  );
  const [first = noSuchOverload, second = noSuchOverload, third = noSuchOverload] = args;
  const [left, right] = node.args;
  switch (node.name) {
    case "_&&_":
    case "_||_":
      return planLogical(first, second, node.name === "_||_");
    case "_?_:_":
      return (frame) => {
        const condition = first(frame);
        if (typeof condition !== "boolean") return noSuchOverload();
        return condition ? second(frame) : third(frame);
      };
    case "@not_strictly_false":
      return (frame) => {
        frame.meter.spend(1);
        return attempt(first, frame) !== false;
      };
    case "_[_]":
    case "_[?_]":
    case "_?._":
      return planIndex(first, second, node.name === "_[_]" ? access : accessOptionally);
    case "or":
    case "orValue":
      return (frame) => {
        const optional = first(frame);
        if (!(optional instanceof Optional)) return noSuchOverload();
        if (optional.value === undefined) return second(frame);
        return node.name === "or" ? optional : optional.value;
      };
    case "_+_":
      if (left?.kind === "ident" && left.name === accumulator && right?.kind === "list")
        return planAppend(first, second);
      break;
    case "@in":
      if (right?.kind === "list" && right.items.every(isKeyLiteral)) return planMembership(first, right.items);
      break;
    default:
  }
  const call = dispatcher(node.name, node.overloads ?? []);
  return (frame) =>
    call(
      args.map((arg) => arg(frame)),
      frame.meter,
    );
}

function isKeyLiteral({ value }: Item<Notes>): boolean {
  return value.kind === "literal" && keyTypes.has(value.type.name);
}

/** `in` with a list of literals is a lookup, and costs nothing. */
function planMembership(wanted: Evaluate, items: readonly Item<Notes>[]): Evaluate {
  const members = new MapValue();
  for (const { value } of items) if (value.kind === "literal") members.put(value.value, true);
  return (frame) => lookUp(members, wanted(frame)) !== undefined;
}

/** Either operand decides the result if it is `decisive`, even if the other one fails. */
function planLogical(first: Evaluate, second: Evaluate, decisive: boolean): Evaluate {
  return (frame) => {
    const left = attempt(first, frame);
    if (left === decisive) return decisive;
    const right = attempt(second, frame);
    if (right === decisive) return decisive;
    if (left === !decisive && right === !decisive) return !decisive;
    const culprit = left === !decisive ? right : left;
    if (culprit instanceof EvaluationFailure) throw culprit;
    return noSuchOverload();
  };
}

function planIndex(operand: Evaluate, key: Evaluate, read: (operand: Value, key: Value) => Value): Evaluate {
  return (frame) => {
    const value = operand(frame);
    if (value instanceof Optional && value.value === undefined) return value;
    frame.meter.spend(1);
    return read(value, key(frame));
  };
}

/** Only its comprehension can see an accumulator, so it grows in place. */
function planAppend(list: Evaluate, items: Evaluate): Evaluate {
  return (frame) => {
    const result = list(frame) as Value[];
    result.push(...(items(frame) as readonly Value[]));
    frame.meter.spend(1);
    return result;
  };
}

/** Gives undefined for an optional item that is empty. */
type EvaluateItem = (frame: Frame) => Value | undefined;

function planItem({ value, isOptional }: Item<Notes>, scope: Scope): EvaluateItem {
  const evaluate = plan(value, scope);
  if (!isOptional) return evaluate;
  return (frame) => {
    const optional = evaluate(frame);
    return optional instanceof Optional
      ? optional.value
      : fail("cannot initialize optional entry from non-optional value");
  };
}

function planList({ items }: ExprOf<"list", Notes>, scope: Scope): Evaluate {
  const planned = items.map((item) => planItem(item, scope));
  return (frame) => {
    frame.meter.spend(literalCosts.list);
    frame.meter.work(planned.length);
    return planned.map((item) => item(frame)).filter((value) => value !== undefined);
  };
}

function planEntries(
  entries: readonly (readonly [Evaluate, EvaluateItem])[],
  cost: number,
): (frame: Frame) => MapValue {
  return (frame) => {
    frame.meter.spend(cost);
    frame.meter.work(entries.length);
    const map = new MapValue();
    for (const [evaluateKey, evaluateValue] of entries) {
      const [key, value] = [evaluateKey(frame), evaluateValue(frame)];
      if (value === undefined) map.delete(key);
      else map.put(key, value);
    }
    return map;
  };
}

function planComprehension(node: ExprOf<"comprehension", Notes>, scope: Scope): Evaluate {
  const slot = scope.length;
  const inner = [...scope, accumulator, ...node.variables];
  const range = plan(node.range, scope);
  // Not a shared constant, because an accumulator is changed in place.
  const initial: Evaluate =
    node.initial.kind === "list" ? () => [] : node.initial.kind === "map" ? () => new MapValue() : plan(node.initial);
  const [condition, step, result] = [plan(node.condition, inner), plan(node.step, inner), plan(node.result, inner)];
  const hasTwoVariables = node.variables.length === 2;
  return (frame) => {
    const { locals, meter } = frame;
    const source = range(frame);
    if (!isList(source) && !isMapping(source)) return fail(`got '${typeNameOf(source)}', expected iterable type`);
    locals[slot] = initial(frame);
    let index = 0n;
    for (const element of isList(source) ? source : source.keys()) {
      if (condition(frame) === false) break;
      meter.work(1);
      locals[slot + 1] = hasTwoVariables && isList(source) ? index++ : element;
      if (hasTwoVariables) locals[slot + 2] = isList(source) ? element : (lookUp(source, element) ?? null);
      locals[slot] = attempt(step, frame);
    }
    return result(frame);
  };
}
