// Values at run time. An int is a bigint and a double is a number; the other types without a counterpart in JavaScript
// are classes.
import { fail } from "./failure.ts";

export type Value =
  | null
  | boolean
  | bigint
  | number
  | string
  | Uint8Array
  | readonly Value[]
  | ReadonlyMap<Value, Value>
  | Struct
  | Opaque;

/** What a map and a struct have in common. */
export type Mapping = ReadonlyMap<Value, Value> | Struct;

/** A value that only functions can look into. */
export abstract class Opaque {
  abstract readonly typeName: string;
  /** Two values of a type are equal if this is identical. */
  abstract get identity(): unknown;
}

/** An object whose fields are computed when they are read. */
export abstract class Struct {
  abstract get size(): number;
  abstract get(key: Value): Value | undefined;
  abstract has(key: Value): boolean;
  abstract keys(): Iterable<Value>;
}

export class Uint extends Opaque {
  readonly typeName = "uint";
  readonly value: bigint;
  constructor(value: bigint) {
    super();
    this.value = value;
  }
  get identity(): bigint {
    return this.value;
  }
}

export class TypeValue extends Opaque {
  readonly typeName = "type";
  readonly name: string;
  constructor(name: string) {
    super();
    this.name = name;
  }
  get identity(): string {
    return this.name;
  }
}

export class Optional extends Opaque {
  static readonly none = new Optional(undefined);
  readonly typeName = "optional_type";
  readonly value: Value | undefined;
  constructor(value: Value | undefined) {
    super();
    this.value = value;
  }
  get identity(): unknown {
    return this.value;
  }
}

/** A map that an expression builds. Keys that are the same number are the same key, whether int or uint. */
export class MapValue extends Map<Value, Value> {
  #uints: Map<bigint, Uint> | undefined;

  /** The key under which a whole number is stored. */
  keyOf(number: bigint): Value {
    return this.#uints?.get(number) ?? number;
  }

  put(key: Value, value: Value): void {
    if (key instanceof Uint && !this.has(this.keyOf(key.value))) (this.#uints ??= new Map()).set(key.value, key);
    this.set(typeof key === "bigint" ? this.keyOf(key) : key instanceof Uint ? this.keyOf(key.value) : key, value);
  }
}

/** A list with `x-kubernetes-list-type` `set` or `map`, whose order is irrelevant to `==` and `+`. */
export class UnorderedList extends Array<Value> {
  /** The fields that identify an item; undefined in a set. */
  mapKeys: readonly string[] | undefined;

  static override get [Symbol.species](): ArrayConstructor {
    return Array;
  }

  static create(items: Iterable<Value>, mapKeys: readonly string[] | undefined): UnorderedList {
    const list = new UnorderedList();
    list.mapKeys = mapKeys;
    for (const item of items) list.push(item);
    return list;
  }
}

export function isList(value: Value): value is readonly Value[] {
  return Array.isArray(value);
}

export function isMapping(value: Value): value is Mapping {
  return value instanceof Map || value instanceof Struct;
}

export function isInt64(value: bigint): boolean {
  return BigInt.asIntN(64, value) === value;
}

export function isUint64(value: bigint): boolean {
  return BigInt.asUintN(64, value) === value;
}

export function checkedInt(value: bigint): bigint {
  return isInt64(value) ? value : fail("integer overflow");
}

export function checkedUint(value: bigint): Uint {
  return isUint64(value) ? new Uint(value) : fail("unsigned integer overflow");
}

/** The number in an int, a uint or a double. */
export function numberOf(value: Value): bigint | number | undefined {
  if (typeof value === "bigint" || typeof value === "number") return value;
  return value instanceof Uint ? value.value : undefined;
}

/** The value of a number of any type, if it is whole. */
export function wholeNumberOf(value: Value): bigint | undefined {
  const number = numberOf(value);
  if (typeof number !== "number") return number;
  return Number.isInteger(number) ? BigInt(number) : undefined;
}

/** The value under `key`. Numbers of different types find each other. */
export function lookUp(mapping: Mapping, key: Value): Value | undefined {
  const found = mapping.get(key);
  const whole = found === undefined ? wholeNumberOf(key) : undefined;
  return whole === undefined ? found : mapping.get(mapping instanceof MapValue ? mapping.keyOf(whole) : whole);
}

/** The name that `type()` returns. */
export function typeNameOf(value: Value): string {
  switch (typeof value) {
    case "string":
      return "string";
    case "bigint":
      return "int";
    case "boolean":
      return "bool";
    case "number":
      return "double";
    default:
      if (value === null) return "null_type";
      if (value instanceof Opaque) return value.typeName;
      if (isList(value)) return "list";
      return value instanceof Uint8Array ? "bytes" : "map";
  }
}

/** The size from which costs are computed; one for a scalar. */
export function sizeOf(value: Value): number {
  if (typeof value === "string" || isList(value) || value instanceof Uint8Array) return value.length;
  if (value instanceof Optional) return sizeOf(value.value ?? null);
  return isMapping(value) ? value.size : 1;
}
