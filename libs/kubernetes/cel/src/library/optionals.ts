// Optional values. The planner evaluates `or`, `orValue` and the operators, which do not need every operand.
import { fail, noSuchOverload } from "../runtime/failure.ts";
import type { Meter } from "../runtime/meter.ts";
import { Duration, nanosPerSecond, Timestamp } from "../runtime/time.ts";
import { numberOf, Optional, sizeOf, type Value } from "../runtime/value.ts";
import { global, member, type Overload } from "./overload.ts";

export function optionals(): readonly Overload[] {
  return [
    global("optional.none(): optional<V>", () => Optional.none),
    global("optional.of(V): optional<V>", (value: Value) => new Optional(value)),
    global(
      "optional.ofNonZeroValue(V): optional<V>",
      (value: Value) => new Optional(isZero(value) ? undefined : value),
    ),
    member("hasValue(optional<V>): bool", ({ value }: Optional) => value !== undefined),
    member("value(optional<V>): V", ({ value }: Optional) =>
      value === undefined ? fail("optional.none() dereference") : value,
    ),
    member("first(list<V>): optional<V>", (list: readonly Value[]) => new Optional(list[0])),
    member("last(list<V>): optional<V>", (list: readonly Value[]) => new Optional(list.at(-1))),
    global("optional.unwrap(list<optional<V>>): list<V>", unwrap),
    member("unwrapOpt(list<optional<V>>): list<V>", unwrap),
    member("or(optional<V>, optional<V>): optional<V>", noSuchOverload),
    member("orValue(optional<V>, V): V", noSuchOverload),
    global("_[?_](list<V>, int): optional<V>", noSuchOverload),
    global("_[?_](map<K, V>, K): optional<V>", noSuchOverload),
    ...["_[_]", "_[?_]"].flatMap((name) => [
      global(`${name}(optional<list<V>>, int): optional<V>`, noSuchOverload),
      global(`${name}(optional<map<K, V>>, K): optional<V>`, noSuchOverload),
    ]),
  ];
}

/** The start of the year 1. */
const zeroTimeNanos = -62_135_596_800n * nanosPerSecond;

function isZero(value: Value): boolean {
  if (value instanceof Duration) return value.nanos === 0n;
  if (value instanceof Timestamp) return value.nanos === zeroTimeNanos;
  if (value instanceof Optional) return false;
  return value === null || value === false || Number(numberOf(value) ?? sizeOf(value)) === 0;
}

function unwrap(list: readonly Value[], meter: Meter): readonly Value[] {
  meter.work(2 * list.length);
  return list
    .map((item) => (item instanceof Optional ? item.value : noSuchOverload()))
    .filter((item) => item !== undefined);
}
