// Converts between JSON and CEL values. Whole numbers are ints unless the type says otherwise, and no object has
// inherited keys. The fields of a typed object are converted when they are read, so a rule pays only for what it uses.
import { formatDuration, integerOf, isPlainObject } from "@keelson/api";
import { decodeBase64Loose, encodeBase64 } from "@keelson/base";
import { type CelType, fieldsOf } from "./cel-type.ts";
import { textOf } from "./runtime/text.ts";
import { Duration, parseSchemaDuration, Timestamp } from "./runtime/time.ts";
import {
  isInt64,
  isList,
  isMapping,
  Opaque,
  Optional,
  Struct,
  Uint,
  UnorderedList,
  type Value,
} from "./runtime/value.ts";
import { escapeFieldName, unescapeFieldName } from "./schema-type.ts";
import { parseSchemaTime } from "./string-formats.ts";

type Fields = Readonly<Record<string, unknown>>;

const dyn: CelType = { kind: "dyn" };

/** The value of `json` where an expression expects `type`. What does not fit the type stays as it is. */
export function celValueOf(json: unknown, type: CelType = dyn): unknown {
  return valueOfJson(json, type);
}

export function valueOfJson(json: unknown, type: CelType = dyn): Value {
  if (type.kind === "optional") return json === undefined ? Optional.none : new Optional(valueOfJson(json, type.of));
  if (json === null || json === undefined) return null;
  if (typeof json === "number" || typeof json === "bigint") return valueOfNumber(json, type);
  if (typeof json === "string") return valueOfString(json, type) ?? json;
  if (Array.isArray(json)) return valueOfList(json, type);
  // Booleans, and values that are converted already.
  if (typeof json !== "object" || !isPlainObject(json)) return json as Value;
  if (type.kind === "object") return new TypedObject(json as Fields, fieldsOf(type));
  const of = type.kind === "map" ? type.of : dyn;
  const values = new Map<Value, Value>();
  for (const [name, value] of Object.entries(json)) if (value !== undefined) values.set(name, valueOfJson(value, of));
  return values;
}

function valueOfNumber(json: number | bigint, type: CelType): Value {
  if (type.kind === "double") return Number(json);
  if (typeof json === "bigint") return json;
  return Number.isInteger(json) && isInt64(BigInt(json)) ? BigInt(json) : json;
}

function valueOfString(json: string, { kind }: CelType): Value | undefined {
  if (kind === "bytes") return decodeBase64Loose(json);
  if (kind === "timestamp") return parseSchemaTime(json);
  return kind === "duration" ? parseSchemaDuration(json) : undefined;
}

function valueOfList(json: readonly unknown[], type: CelType): Value {
  const items = json.map((item) => valueOfJson(item, type.kind === "list" ? type.of : dyn));
  if (type.kind !== "list" || type.identity === undefined) return items;
  return UnorderedList.create(items, type.identity === "set" ? undefined : type.identity);
}

/** Keys are escaped field names. A field that is null counts as absent. */
class TypedObject extends Struct {
  readonly #json: Fields;
  readonly #types: Readonly<Record<string, CelType>>;
  readonly #converted = new Map<string, Value>();
  #keys: readonly string[] | undefined;

  constructor(json: Fields, types: Readonly<Record<string, CelType>>) {
    super();
    this.#json = json;
    this.#types = types;
  }

  get size(): number {
    return this.keys().length;
  }

  has(key: Value): boolean {
    if (typeof key !== "string") return false;
    const name = unescapeFieldName(key);
    return Object.hasOwn(this.#json, name) && (this.#json[name] ?? null) !== null;
  }

  get(key: Value): Value | undefined {
    if (typeof key !== "string") return undefined;
    const known = this.#converted.get(key);
    if (known !== undefined || !this.has(key)) return known;
    const name = unescapeFieldName(key);
    const escaped = escapeFieldName(name) ?? name;
    const value = valueOfJson(this.#json[name], Object.hasOwn(this.#types, escaped) ? this.#types[escaped] : dyn);
    this.#converted.set(key, value);
    return value;
  }

  keys(): readonly string[] {
    this.#keys ??= Object.keys(this.#json)
      .filter((name) => this.#json[name] !== undefined)
      .map((name) => escapeFieldName(name) ?? name);
    return this.#keys;
  }
}

/** An object whose properties hold CEL values already, and may be getters. */
class ComputedObject extends Struct {
  readonly #fields: Readonly<Record<string, Value>>;

  constructor(fields: Readonly<Record<string, Value>>) {
    super();
    this.#fields = fields;
  }

  get size(): number {
    return this.keys().length;
  }

  has(key: Value): boolean {
    return typeof key === "string" && Object.hasOwn(this.#fields, key);
  }

  get(key: Value): Value | undefined {
    return this.has(key) ? this.#fields[key as string] : undefined;
  }

  keys(): readonly string[] {
    return Object.keys(this.#fields);
  }
}

/** The value of a variable that was given as a function. */
export function valueOfComputed(result: unknown): Value {
  const isFields = typeof result === "object" && result !== null && isPlainObject(result);
  return isFields ? new ComputedObject(result as Record<string, Value>) : ((result ?? null) as Value);
}

/** The JSON of a value that an expression returned. */
export function jsonOfCelValue(value: unknown): unknown {
  return jsonOf(value as Value);
}

function jsonOf(value: Value): unknown {
  if (typeof value === "bigint") return integerOf(value);
  if (value instanceof Uint) return jsonOf(value.value);
  if (value instanceof Timestamp) return value.toString();
  if (value instanceof Duration) return formatDuration(Number(value.nanos) / 1e6);
  if (value instanceof Uint8Array) return encodeBase64(value);
  if (value instanceof Optional) return jsonOf(value.value ?? null);
  if (value instanceof Opaque) return String(value.identity);
  if (isList(value)) return value.map(jsonOf);
  if (!isMapping(value)) return value;
  return Object.fromEntries(Array.from(value.keys(), (key) => [textOf(key), jsonOf(value.get(key) ?? null)]));
}
