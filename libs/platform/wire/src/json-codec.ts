// The JSON form of the etcd messages, as etcd's HTTP gateway reads and writes it: proto field names, 64-bit numbers as
// strings, bytes as base64, enums by name, unset fields left out; read, names may also be lowerCamelCase, numbers bare,
// enums numbers, and unknown fields are passed over. Bounded in depth; a JsonError says what cannot be read.
import { decodeBase64, encodeBase64, messageOf } from "@keelson/base";
import { maxDepth, saturate } from "./byte-reader.ts";
import { jsonEnums, jsonMessages } from "./gen/json-table.ts";

export type JsonField = {
  readonly name: string;
  readonly property: string;
  /** A proto type, `bigint`, `biguint` or `exactInt64` for 64-bit identifiers, `enum` or `message`. */
  readonly kind: string;
  /** Of an enum or a message: which. */
  readonly of?: string;
  readonly repeated?: boolean;
  /** Set and zero is different from not set. */
  readonly presence?: boolean;
  /** Of the fields with the same word here, at most one is set. */
  readonly oneof?: string;
};

/** The text is no JSON, or not that of the message asked for. */
export class JsonError extends Error {}

/** Writes a message of the type, such as `etcdserverpb.RangeResponse`. */
export function messageToJson(type: string, message: object): string {
  return toText(toValue(type, message));
}

/**
 * The same text in pieces of about `pieceLength` characters, cut between the items of its lists at any depth: whoever
 * writes a large answer does something else between two of them.
 */
export function* messageToJsonPieces(type: string, message: object, pieceLength: number): Generator<string> {
  let piece = "";
  for (const text of textsOf(type, message)) {
    if (piece.length >= pieceLength) {
      yield piece;
      piece = "";
    }
    piece += text;
  }
  yield piece;
}

function* textsOf(type: string, message: object): Generator<string> {
  if (!fieldsOf(type).some(({ kind, repeated }) => kind === "message" || repeated === true))
    return yield messageToJson(type, message);
  let separator = "{";
  for (const field of fieldsOf(type)) {
    const value = (message as Readonly<Record<string, unknown>>)[field.property];
    if (!isShown(field, value)) continue;
    yield `${separator}${JSON.stringify(field.name)}:`;
    separator = ",";
    const isList = field.repeated === true;
    for (const [at, item] of (isList ? (value as readonly unknown[]) : [value]).entries()) {
      if (isList) yield at === 0 ? "[" : ",";
      if (field.kind === "message") yield* textsOf(field.of ?? "", item as object);
      else yield toText(toScalar(field, item));
    }
    if (isList) yield "]";
  }
  yield separator === "{" ? "{}" : "}";
}

/** Reads one message, or the values to make one from: what is not in the text is not in the result. Throws JsonError. */
export function messageFromJson(type: string, text: string): object {
  return fromValue(type, parseJson(text), 0);
}

function toText(value: unknown): string {
  return JSON.stringify(value).replace(/[<>&\u2028\u2029]/g, escape);
}

/** As in Go: JSON that may be pasted into HTML. */
function escape(letter: string): string {
  return `\\u${letter.charCodeAt(0).toString(16).padStart(4, "0")}`;
}

function toValue(type: string, message: object): object {
  const json: Record<string, unknown> = Object.create(null) as Record<string, unknown>;
  for (const field of fieldsOf(type)) {
    const value = (message as Readonly<Record<string, unknown>>)[field.property];
    if (!isShown(field, value)) continue;
    json[field.name] =
      field.repeated === true
        ? (value as readonly unknown[]).map((item) => toScalar(field, item))
        : toScalar(field, value);
  }
  return json;
}

function isShown(field: JsonField, value: unknown): boolean {
  if (value === undefined) return false;
  if (field.repeated === true) return (value as readonly unknown[]).length > 0;
  return field.presence === true || field.kind === "message" || !isZero(value);
}

function isZero(value: unknown): boolean {
  return (
    value === 0 ||
    value === 0n ||
    value === "" ||
    value === false ||
    (value instanceof Uint8Array && value.length === 0)
  );
}

function toScalar(field: JsonField, value: unknown): unknown {
  switch (field.kind) {
    case "message":
      return toValue(field.of ?? "", value as object);
    case "enum":
      return nameOfValue(field.of ?? "", value as number);
    case "bytes":
      return encodeBase64(value as Uint8Array);
    case "bigint":
    case "biguint":
    case "exactInt64":
    case "int64":
    case "uint64":
      return String(value);
    default:
      return value;
  }
}

function nameOfValue(type: string, value: number): string | number {
  const names = jsonEnums[type] ?? {};
  return Object.keys(names).find((name) => names[name] === value) ?? value;
}

const parse = JSON.parse as (
  text: string,
  reviver: (key: string, value: unknown, context: { readonly source?: string }) => unknown,
) => unknown;

/** Whole numbers come as bigints, since a double would round them. */
function parseJson(text: string): unknown {
  try {
    return parse(text, (_key, value, { source }) =>
      typeof value === "number" ? (wholeNumber(source) ?? value) : value,
    );
  } catch (error) {
    // The reviver is applied recursively, and so overflows the stack.
    throw error instanceof RangeError ? tooDeep() : new JsonError(messageOf(error));
  }
}

const numberLengthMax = 64;

/** The exact value of a JSON number such as `100`, `1e2` or `100.0`. Undefined if it has a fraction, or is far beyond 64 bits. */
function wholeNumber(text = ""): bigint | undefined {
  const parts = text.length > numberLengthMax ? null : /^(-?(?:0|[1-9]\d*))(?:\.(\d+))?(?:e([+-]?\d+))?$/i.exec(text);
  if (parts === null) return undefined;
  const [, whole = "", fraction = "", exponent = "0"] = parts;
  const shift = Number(exponent) - fraction.length;
  if (Math.abs(shift) > numberLengthMax) return undefined;
  const [digits, scale] = [BigInt(whole + fraction), 10n ** BigInt(Math.abs(shift))];
  if (shift >= 0) return digits * scale;
  return digits % scale === 0n ? digits / scale : undefined;
}

function tooDeep(): JsonError {
  return new JsonError(`nested more than ${maxDepth} levels`);
}

function fromValue(type: string, json: unknown, depth: number): object {
  if (json === null || json === undefined) return {};
  if (typeof json !== "object" || Array.isArray(json)) throw new JsonError(`${type} must be a JSON object`);
  if (depth >= maxDepth) throw tooDeep();
  const message: Record<string, unknown> = Object.create(null) as Record<string, unknown>;
  const fields = fieldsByName(type);
  const chosen = new Set<string>();
  for (const [name, value] of Object.entries(json)) {
    const field = fields.get(name);
    if (field === undefined || value === null) continue;
    if (field.oneof !== undefined) {
      if (chosen.has(field.oneof)) throw new JsonError(`${name} is one ${field.oneof} too many: only one may be set`);
      chosen.add(field.oneof);
    }
    if (field.repeated !== true) message[field.property] = fromScalar(field, value, depth);
    else if (Array.isArray(value)) message[field.property] = value.map((item) => fromScalar(field, item, depth));
    else throw new JsonError(`${name} must be a list`);
  }
  return message;
}

function fromScalar(field: JsonField, value: unknown, depth: number): unknown {
  switch (field.kind) {
    case "message":
      return fromValue(field.of ?? "", value, depth + 1);
    case "enum":
      return readEnum(field, value);
    case "bytes":
      return readBytes(field, value);
    case "bool":
      if (typeof value !== "boolean") throw mismatch(field, "true or false");
      return value;
    case "string":
      if (typeof value !== "string") throw mismatch(field, "a string");
      return value;
    case "bigint":
    case "biguint":
      return readInteger(field, value);
    case "exactInt64": {
      const read = readInteger(field, value);
      return Number.isSafeInteger(Number(read)) ? Number(read) : read;
    }
    default:
      // As in the binary form. Clients send the largest int64 for "no limit".
      return saturate(Number(readInteger(field, value)));
  }
}

function readEnum(field: JsonField, value: unknown): number {
  if (typeof value === "bigint") return Number(readInteger(field, value));
  const values = jsonEnums[field.of ?? ""] ?? {};
  const known = typeof value === "string" && Object.hasOwn(values, value) ? values[value] : undefined;
  if (known === undefined) throw mismatch(field, `one of ${field.of}`);
  return known;
}

/** Either alphabet, padded or not. */
function readBytes(field: JsonField, value: unknown): Uint8Array {
  if (typeof value !== "string") throw mismatch(field, "a base64 string");
  const standard = /[+/]/.test(value) ? value : value.replaceAll("-", "+").replaceAll("_", "/");
  const isUnpadded = !/[=\r\n]/.test(value) && value.length % 4 > 1;
  const read = decodeBase64(isUnpadded ? standard.padEnd(Math.ceil(value.length / 4) * 4, "=") : standard);
  if (!read.ok) throw new JsonError(`illegal base64 data at input byte ${read.at}`);
  return read.bytes;
}

function readInteger(field: JsonField, value: unknown): bigint {
  const read = typeof value === "string" ? wholeNumber(value) : value;
  if (typeof read !== "bigint") throw mismatch(field, "a whole number");
  const bits = field.kind === "enum" || field.kind.endsWith("32") ? 32 : 64;
  const isSigned = !field.kind.includes("uint");
  if (read !== (isSigned ? BigInt.asIntN(bits, read) : BigInt.asUintN(bits, read)))
    throw mismatch(field, `${isSigned ? "a signed" : "an unsigned"} number of ${bits} bits`);
  return read;
}

function mismatch(field: JsonField, wanted: string): JsonError {
  return new JsonError(`${field.name} must be ${wanted}`);
}

function fieldsOf(type: string): readonly JsonField[] {
  const fields = jsonMessages[type];
  if (fields === undefined) throw new JsonError(`no message ${type}`);
  return fields;
}

const byName = new Map<string, ReadonlyMap<string, JsonField>>();

function fieldsByName(type: string): ReadonlyMap<string, JsonField> {
  let known = byName.get(type);
  if (known === undefined) {
    known = new Map(
      fieldsOf(type).flatMap((field) => [[camel(field.name), field] as const, [field.name, field] as const]),
    );
    byName.set(type, known);
  }
  return known;
}

function camel(name: string): string {
  return name.replace(/_([a-z0-9])/g, (_whole, letter: string) => letter.toUpperCase());
}
