// List functions: Kubernetes' own, and cel-go's extensions for lists (version 3) and sets.
import {
  type CallEstimate,
  exactly,
  literalCosts,
  type Operand,
  scanCost,
  type Size,
  unbounded,
  upTo,
} from "../cost/size.ts";
import { compare, equalNested } from "../runtime/compare.ts";
import { fail, noSuchOverload } from "../runtime/failure.ts";
import type { Meter } from "../runtime/meter.ts";
import { Duration } from "../runtime/time.ts";
import { checkedInt, checkedUint, isList, isMapping, typeNameOf, Uint, type Value } from "../runtime/value.ts";
import { orderedTypes } from "./operators.ts";
import { type Costs, global, member, type Overload } from "./overload.ts";

type List = readonly Value[];

const traverses = {
  cost: (list: Value, ...rest: readonly (Value | Meter)[]) => traversalCost(list, rest.at(-1) as Meter),
  estimate: ({ type, size, itemSize }) => {
    const [item] = type.params;
    if (item === undefined) return { cost: scanCost(size.max) };
    return { cost: size.max * (1 + (item.name === "string" || item.name === "bytes" ? scanCost(itemSize.max) : 0)) };
  },
} satisfies Costs;

export function lists(): readonly Overload[] {
  return [...kubernetesLists(), ...extendedLists(), ...sets()];
}

function kubernetesLists(): readonly Overload[] {
  return [
    ...orderedTypes.flatMap((type) => [
      member(`isSorted(list<${type}>): bool`, isSorted, traverses),
      member(`min(list<${type}>): ${type}`, (list: List) => extreme(list, "min"), traverses),
      member(`max(list<${type}>): ${type}`, (list: List) => extreme(list, "max"), traverses),
    ]),
    ...[0n, new Uint(0n), 0, new Duration(0n)].map((zero) =>
      member(`sum(list<${typeNameOf(zero)}>): ${typeNameOf(zero)}`, (list: List) => list.reduce(add, zero), traverses),
    ),
    member(
      "indexOf(list<A>, A): int",
      (list: List, wanted: Value, meter: Meter) => BigInt(list.findIndex((item) => equalNested(item, wanted, meter))),
      traverses,
    ),
    member(
      "lastIndexOf(list<A>, A): int",
      (list: List, wanted: Value, meter: Meter) =>
        BigInt(list.findLastIndex((item) => equalNested(item, wanted, meter))),
      traverses,
    ),
    member(
      "includes(dyn, dyn): bool",
      (target: Value, wanted: Value, meter: Meter) => contains(isList(target) ? target : [target], wanted, meter),
      {
        ...traverses,
        estimate: (list) => (list.type.params.length > 0 ? traverses.estimate(list) : { cost: list.size.max }),
      },
    ),
  ];
}

function traversalCost(value: Value, meter: Meter): number {
  meter.work(2);
  if (typeof value === "string" || value instanceof Uint8Array) return Math.trunc(value.length * 0.1);
  if (isList(value)) return value.reduce<number>((total, item) => total + traversalCost(item, meter), 0);
  if (!isMapping(value)) return 1;
  return traversalCost(
    Array.from(value.keys(), (key) => [key, value.get(key) ?? null]),
    meter,
  );
}

function isSorted(list: List): boolean {
  return list.every((item, index) => index === 0 || compare(list[index - 1] ?? null, item) <= 0);
}

function extreme(list: List, which: "min" | "max"): Value {
  if (list.length === 0) fail(`${which} called on empty list`);
  return list.reduce((best, item) => (compare(item, best) * (which === "min" ? -1 : 1) > 0 ? item : best));
}

function add(a: Value, b: Value): Value {
  if (typeof a === "bigint" && typeof b === "bigint") return checkedInt(a + b);
  if (typeof a === "number" && typeof b === "number") return a + b;
  if (a instanceof Uint && b instanceof Uint) return checkedUint(a.value + b.value);
  return a instanceof Duration && b instanceof Duration ? new Duration(a.nanos + b.nanos) : noSuchOverload();
}

function contains(list: List, wanted: Value, meter: Meter): boolean {
  return list.some((item) => equalNested(item, wanted, meter));
}

/** The call itself, and the list that it returns. */
const allocation = 1 + literalCosts.list;

function allocates(size: Size, factor = 1): CallEstimate {
  return { cost: allocation + Math.ceil(size.max * factor), size };
}

/** Sorting is charged as if every pair were compared. `index` is that of the list of keys. */
function comparesPairs(index: number, itemType?: string): Costs {
  const factor = (type: string | undefined): number => (type === "string" || type === "bytes" ? 2.1 : 2);
  return {
    cost: (...args: readonly List[]) => {
      const keys = args[index] ?? [];
      return allocation + Math.trunc(keys.length ** 2 * factor(typeNameOf(keys[0] ?? null)));
    },
    estimate: (...operands) => allocates(upTo((operands[index] as Operand).size.max ** 2), factor(itemType)),
  };
}

function literalOr({ literal }: Operand, otherwise: number): number {
  return typeof literal === "bigint" ? Math.max(0, Number(literal)) : otherwise;
}

function extendedLists(): readonly Overload[] {
  return [
    member("slice(list<A>, int, int): list<A>", slice, {
      cost: (list: List, from: bigint, to: bigint) =>
        allocation + Math.max(0, Math.min(list.length, Number(to - from))),
      estimate: ({ size }, from, to) => {
        const length = literalOr(to, size.max) - literalOr(from, 0);
        return allocates(exactly(length < 0 ? unbounded : length));
      },
    }),
    member("flatten(list<dyn>, int): list<dyn>", flatten, {
      cost: (list: List, depth: bigint) => allocation + list.length * (depth < 0n ? 1 : Number(depth)),
      estimate: ({ size }, depth) => allocates(size, literalOr(depth, unbounded)),
    }),
    member("flatten(list<list<A>>): list<A>", (list: List, meter: Meter) => flatten(list, 1n, meter), {
      cost: (list: List) => allocation + list.length,
      estimate: ({ size }) => allocates(size),
    }),
    global("lists.range(int): list<int>", range, {
      cost: (length: bigint) => allocation + Math.max(0, Number(length)),
      estimate: (length) => allocates(exactly(literalOr(length, unbounded))),
    }),
    member("reverse(list<A>): list<A>", (list: List) => list.toReversed(), {
      cost: (list: List) => allocation + list.length,
      estimate: ({ size }) => allocates(size),
    }),
    member("distinct(list<A>): list<A>", distinct, comparesPairs(0)),
    ...orderedTypes.flatMap((type) => [
      member(`sort(list<${type}>): list<${type}>`, (list: List) => sortBy(list, list), comparesPairs(0, type)),
      member(`@sortByAssociatedKeys(list<A>, list<${type}>): list<A>`, sortBy, comparesPairs(1, type)),
    ]),
  ];
}

function slice(list: List, from: bigint, to: bigint): List {
  const reject = (reason: string): never => fail(`cannot slice(${from}, ${to}), ${reason}`);
  if (from < 0n || to < 0n) reject("negative indexes not supported");
  if (from > to) reject("start index must be less than or equal to end index");
  if (to > list.length) reject(`list is length ${list.length}`);
  return list.slice(Number(from), Number(to));
}

function flatten(list: List, depth: bigint, meter: Meter): List {
  if (depth < 0n) fail("level must be non-negative");
  meter.work(5 * list.length);
  return depth === 0n ? list : list.flatMap((item) => (isList(item) ? flatten(item, depth - 1n, meter) : [item]));
}

function range(length: bigint): List {
  if (length < 0n) fail(`lists.range: size must be non-negative, got ${length}`);
  return Array.from({ length: Number(length) }, (_, index) => BigInt(index));
}

function distinct(list: List, meter: Meter): List {
  const unique: Value[] = [];
  for (const item of list) if (!contains(unique, item, meter)) unique.push(item);
  return unique;
}

function sortBy(list: List, keys: List): List {
  if (new Set(keys.map(typeNameOf)).size > 1) fail("list elements must have the same type");
  const order = keys.map((key, index) => ({ key, index })).sort((a, b) => compare(a.key, b.key));
  return order.map(({ index }) => list[index] ?? null);
}

function sets(): readonly Overload[] {
  const containsAll = (a: List, b: List, meter: Meter): boolean => b.every((item) => contains(a, item, meter));
  const pairs = (passes: number): Costs => ({
    cost: (a: List, b: List) => 1 + passes * a.length * b.length,
    estimate: (a, b) => ({ cost: 1 + passes * a.size.max * b.size.max }),
  });
  return [
    global("sets.contains(list<A>, list<A>): bool", containsAll, pairs(1)),
    global(
      "sets.equivalent(list<A>, list<A>): bool",
      (a: List, b: List, meter: Meter) => containsAll(a, b, meter) && containsAll(b, a, meter),
      pairs(2),
    ),
    global(
      "sets.intersects(list<A>, list<A>): bool",
      (a: List, b: List, meter: Meter) => a.some((item) => contains(b, item, meter)),
      pairs(1),
    ),
  ];
}
