// The operators and `size` of the standard library. The planner evaluates those that do not need every operand.
import { concatBytes } from "@keelson/base";
import { type Operand, scanCost, sum } from "../cost/size.ts";
import { compare, concatenate, equal, equalNested } from "../runtime/compare.ts";
import { fail, noSuchOverload } from "../runtime/failure.ts";
import type { Meter } from "../runtime/meter.ts";
import { codePointsOf, requireLength, textOf } from "../runtime/text.ts";
import { Duration, Timestamp } from "../runtime/time.ts";
import {
  checkedInt,
  checkedUint,
  lookUp,
  type Mapping,
  type MapValue,
  sizeOf,
  typeNameOf,
  type Uint,
  type Value,
} from "../runtime/value.ts";
import { type Costs, global, member, type Overload } from "./overload.ts";

/** The types that have an order. */
export const orderedTypes = ["int", "uint", "double", "bool", "duration", "timestamp", "string", "bytes"] as const;

const numberTypes = ["int", "uint", "double"] as const;

/** Library types whose equality costs one. */
const smallTypes = /^net\.|^kubernetes\.(?:Quantity|Semver|authorization\.)/;

const readsShorter = {
  cost: (a: Value, b: Value) => scanCost(Math.min(sizeOf(a), sizeOf(b))),
  estimate: (a: Operand, b: Operand) => ({ cost: scanCost(Math.min(a.size.max, b.size.max)) }),
} satisfies Costs;

const readsBoth: Costs = {
  cost: (a: Value, b: Value) => scanCost(sizeOf(a) + sizeOf(b)),
  estimate: (a, b) => ({ cost: scanCost(sum(a.size, b.size).max), size: sum(a.size, b.size) }),
};

export function operators(): readonly Overload[] {
  return [
    global("_?_:_(bool, A, A): A", noSuchOverload),
    global("@not_strictly_false(bool): bool", noSuchOverload),
    global("_[_](list<A>, int): A", noSuchOverload),
    global("_[_](map<K, V>, K): V", noSuchOverload),
    global("!_(bool): bool", (value: boolean) => !value),
    global("-_(int): int", (value: bigint) => checkedInt(-value)),
    global("-_(double): double", (value: number) => -value),
    global("_==_(A, A): bool", equal, {
      cost: readsShorter.cost,
      estimate: (a, b) => {
        if (a.type.name === "kubernetes.URL") return readsShorter.estimate(b, b);
        return smallTypes.test(a.type.name) ? { cost: 1 } : readsShorter.estimate(a, b);
      },
    }),
    global("_!=_(A, A): bool", (a: Value, b: Value, meter: Meter) => !equal(a, b, meter), readsShorter),
    ...comparisons(),
    ...arithmetic(),
    ...containers(),
  ];
}

function comparisons(): readonly Overload[] {
  const tests: readonly (readonly [string, (order: number) => boolean])[] = [
    ["<", (order) => order < 0],
    ["<=", (order) => order <= 0],
    [">", (order) => order > 0],
    [">=", (order) => order >= 0],
  ];
  const pairs = [
    ...orderedTypes.map((type) => [type, type]),
    ...numberTypes.flatMap((a) => numberTypes.filter((b) => a !== b).map((b) => [a, b])),
  ];
  return tests.flatMap(([symbol, test]) =>
    pairs.map(([left, right]) =>
      global(
        `_${symbol}_(${left}, ${right}): bool`,
        (a: Value, b: Value) => test(compare(a, b)),
        left === "string" || left === "bytes" ? readsShorter : {},
      ),
    ),
  );
}

function arithmetic(): readonly Overload[] {
  const whole: readonly (readonly [string, (a: bigint, b: bigint) => bigint])[] = [
    ["+", (a, b) => a + b],
    ["-", (a, b) => a - b],
    ["*", (a, b) => a * b],
    ["/", (a, b) => (b === 0n ? fail("division by zero") : a / b)],
    // The remainder overflows where the quotient does.
    ["%", (a, b) => (b === 0n ? fail("modulus by zero") : a - b * (b === -1n ? checkedInt(-a) : a / b))],
  ];
  return [
    ...whole.flatMap(([symbol, apply]) => [
      global(`_${symbol}_(int, int): int`, (a: bigint, b: bigint) => checkedInt(apply(a, b))),
      global(`_${symbol}_(uint, uint): uint`, (a: Uint, b: Uint) => checkedUint(apply(a.value, b.value))),
    ]),
    global("_+_(double, double): double", (a: number, b: number) => a + b),
    global("_-_(double, double): double", (a: number, b: number) => a - b),
    global("_*_(double, double): double", (a: number, b: number) => a * b),
    global("_/_(double, double): double", (a: number, b: number) => a / b),
    global("_+_(duration, duration): duration", (a: Duration, b: Duration) => new Duration(a.nanos + b.nanos)),
    global("_-_(duration, duration): duration", (a: Duration, b: Duration) => new Duration(a.nanos - b.nanos)),
    global("_+_(timestamp, duration): timestamp", (a: Timestamp, b: Duration) => shifted(a, b.nanos)),
    global("_+_(duration, timestamp): timestamp", (a: Duration, b: Timestamp) => shifted(b, a.nanos)),
    global("_-_(timestamp, duration): timestamp", (a: Timestamp, b: Duration) => shifted(a, -b.nanos)),
    global("_-_(timestamp, timestamp): duration", (a: Timestamp, b: Timestamp) => new Duration(a.nanos - b.nanos)),
  ];
}

function shifted(time: Timestamp, nanos: bigint): Timestamp {
  return new Timestamp(time.nanos + nanos, time.offsetMinutes);
}

function containers(): readonly Overload[] {
  const size = (value: Value): bigint => BigInt(typeof value === "string" ? codePointsOf(value).length : sizeOf(value));
  return [
    global(
      "_+_(string, string): string",
      (a: string, b: string) => {
        requireLength(a.length + b.length);
        return a + b;
      },
      readsBoth,
    ),
    global(
      "_+_(bytes, bytes): bytes",
      (a: Uint8Array, b: Uint8Array) => {
        requireLength(a.length + b.length);
        return concatBytes([a, b]);
      },
      readsBoth,
    ),
    global("_+_(list<A>, list<A>): list<A>", concatenate, {
      estimate: (a, b) => ({ cost: 1, size: sum(a.size, b.size) }),
    }),
    global(
      "@in(A, list<A>): bool",
      (wanted: Value, list: readonly Value[], meter: Meter) => list.some((item) => equalNested(wanted, item, meter)),
      { cost: (_: Value, list: readonly Value[]) => list.length, estimate: (_, list) => ({ cost: list.size.max }) },
    ),
    global("@in(K, map<K, V>): bool", (key: Value, map: Mapping) => lookUp(map, key) !== undefined),
    global("cel.@mapInsert(map<K, V>, K, V): map<K, V>", insert),
    global("cel.@mapInsert(map<K, V>, map<K, V>): map<K, V>", (map: MapValue, entries: Mapping, meter: Meter) => {
      meter.work(10 * entries.size);
      for (const key of entries.keys()) insert(map, key, entries.get(key) ?? null);
      return map;
    }),
    ...["string", "bytes", "list<A>", "map<K, V>"].flatMap((type) => [
      global(`size(${type}): int`, size),
      member(`size(${type}): int`, size),
    ]),
  ];
}

/** Adds to the accumulator of a comprehension, in place. */
function insert(map: MapValue, key: Value, value: Value): MapValue {
  if (lookUp(map, key) !== undefined) fail(`insert failed: key ${textOf(key) ?? typeNameOf(key)} already exists`);
  map.put(key, value);
  return map;
}
