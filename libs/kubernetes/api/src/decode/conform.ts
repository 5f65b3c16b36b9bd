// Conforms arbitrary JSON to a schema definition. Unknown fields are pruned and reported, wrong types are rejected with
// upstream's messages, values are canonicalized, and zero values are omitted where Go's encoder omits them. The result
// shares nothing with the input and has no prototypes. Called by decodeBody and after every patch.
import { strictProblemsMax } from "../limits.ts";
import { emptyObject, isJsonObject } from "../object/json.ts";
import { definition, type Definition, type FieldSchema, type ScalarType, type ValueType } from "../schema/schema.ts";
import { BadValue, Mismatch } from "./mismatch.ts";
import { readSpecial } from "./special-values.ts";

export type Conformed =
  | {
      readonly ok: true;
      readonly value: Record<string, unknown>;
      /** Paths of fields the definition does not have. */ readonly unknown: readonly string[];
      /** Strict validation errors, in document order. */ readonly problems: readonly string[];
      /** Warnings about fields that were dropped because of their feature gate. */ readonly dropped?: readonly string[];
    }
  | { readonly ok: false; readonly message: string };

export type ConformOptions = {
  readonly sparse?: boolean;
  /** Paths of duplicate fields. */
  readonly duplicates?: readonly string[];
};

/**
 * Conforms `input` to the definition `name`, e.g. `apps.v1.Deployment`. Absent fields that Go always writes get their
 * zero value, unless `sparse` is set, as it is for apply configurations.
 */
export function conform(input: unknown, name: string, options: ConformOptions = {}): Conformed {
  const walk = new Walk(options);
  try {
    const value = walk.object(input, definition(name), "");
    return { ok: true, value, unknown: walk.unknown, problems: walk.problems, dropped: walk.dropped };
  } catch (error) {
    if (error instanceof Mismatch) return { ok: false, message: error.message };
    throw error;
  }
}

/** A value's location for error messages: the Go struct's name and the field names from the root, without indices. */
type FieldLocation = { readonly struct: string; readonly fields: readonly string[] };

const jsonSchema: ValueType = { of: "definition", name: "apiextensions.v1.JSONSchemaProps" };

/** The type of each union's list form. */
const schemaUnions = new Map<string, ValueType | undefined>([
  ["apiextensions.v1.JSONSchemaPropsOrArray", { of: "list", item: jsonSchema }],
  ["apiextensions.v1.JSONSchemaPropsOrBool", undefined],
  ["apiextensions.v1.JSONSchemaPropsOrStringArray", { of: "list", item: { of: "scalar", scalar: "string" } }],
]);

class Walk {
  readonly unknown: string[] = [];
  readonly problems: string[] = [];
  readonly dropped: string[] = [];
  readonly #fields: string[] = [];
  readonly #sparse: boolean;
  readonly #duplicates: ReadonlySet<string>;

  constructor({ sparse = false, duplicates = [] }: ConformOptions) {
    this.#sparse = sparse;
    this.#duplicates = new Set(duplicates);
  }

  object(input: unknown, schema: Definition, path: string): Record<string, unknown> {
    const out = emptyObject();
    if (input === null || input === undefined) return this.#members(emptyObject(), schema, path, out);
    if (typeof input !== "object" || Array.isArray(input))
      throw new Mismatch(input, { of: "definition", name: schema.name }, undefined);
    return this.#members(input as Record<string, unknown>, schema, path, out);
  }

  #members(
    input: Record<string, unknown>,
    schema: Definition,
    path: string,
    out: Record<string, unknown>,
  ): Record<string, unknown> {
    const fields = schema.fields ?? new Map<string, FieldSchema>();
    for (const name of Object.keys(input)) {
      const raw = input[name];
      const field = fields.get(name);
      const at = path === "" ? name : `${path}.${name}`;
      if (field === undefined) {
        if (this.unknown.length < strictProblemsMax) {
          this.unknown.push(at);
          this.problems.push(`unknown field ${JSON.stringify(at)}`);
        }
        continue;
      }
      this.#noteDuplicate(at);
      if (raw === null || raw === undefined) continue;
      this.#fields.push(name);
      const value = this.#value(raw, field.type, at, { struct: schema.name, fields: this.#fields });
      this.#fields.pop();
      if (field.gated) {
        const isSet = !(field.dropZero && isZero(value));
        if (isSet && this.dropped.length < strictProblemsMax)
          this.dropped.push(`${at}: dropped: its feature gate is disabled`);
        continue;
      }
      if (value !== undefined && (this.#sparse || !(field.dropZero && isZero(value)))) out[name] = value;
    }
    if (!this.#sparse)
      for (const name of schema.alwaysFields)
        if (out[name] === undefined) out[name] = zeroOf((fields.get(name) as FieldSchema).type);
    return out;
  }

  #noteDuplicate(path: string): void {
    if (this.#duplicates.size > 0 && this.#duplicates.has(path))
      this.problems.push(`duplicate field ${JSON.stringify(path)}`);
  }

  #value(raw: unknown, type: ValueType, path: string, place: FieldLocation): unknown {
    switch (type.of) {
      case "scalar":
        return readScalar(raw, type.scalar, place);
      case "list":
        if (!Array.isArray(raw)) throw new Mismatch(raw, type, place);
        return raw.map((item, index) => this.#item(item, type.item, `${path}[${index}]`, place));
      case "map":
        return this.#map(raw, type, path, place);
      case "definition": {
        const schema = definition(type.name);
        if (schemaUnions.has(schema.name)) return this.#schemaUnion(raw, schema.name, path, place);
        if (schema.fields === undefined) return readSpecial(raw, schema.name, place);
        if (typeof raw !== "object" || raw === null || Array.isArray(raw)) throw new Mismatch(raw, type, place);
        return this.#members(raw as Record<string, unknown>, schema, path, emptyObject());
      }
    }
  }

  /** A nested schema of a CRD, or the boolean or list that may take its place. As upstream, prunes without reporting. */
  #schemaUnion(raw: unknown, name: string, path: string, place: FieldLocation): unknown {
    const [unknown, problems] = [this.unknown.length, this.problems.length];
    const other = schemaUnions.get(name);
    let value: unknown;
    if (isJsonObject(raw)) value = this.#value(raw, jsonSchema, path, place);
    else if (other === undefined) {
      if (typeof raw !== "boolean") throw new BadValue("boolean or JSON schema expected");
      value = raw;
    } else if (Array.isArray(raw) && raw.length > 0) value = this.#value(raw, other, path, place);
    this.unknown.length = unknown;
    this.problems.length = problems;
    return value;
  }

  #item(raw: unknown, type: ValueType, path: string, place: FieldLocation): unknown {
    return raw === null || raw === undefined ? zeroOf(type) : this.#value(raw, type, path, place);
  }

  #map(raw: unknown, type: ValueType & { of: "map" }, path: string, place: FieldLocation): unknown {
    if (typeof raw !== "object" || raw === null || Array.isArray(raw)) throw new Mismatch(raw, type, place);
    const out = emptyObject();
    for (const [key, inner] of Object.entries(raw)) {
      this.#noteDuplicate(`${path}.${key}`);
      out[key] = this.#item(inner, type.item, `${path}.${key}`, place);
    }
    return out;
  }
}

function readScalar(raw: unknown, scalar: ScalarType, place: FieldLocation): unknown {
  switch (scalar) {
    case "string":
      if (typeof raw === "string") return raw;
      break;
    case "boolean":
      if (typeof raw === "boolean") return raw;
      break;
    case "int32":
      if (typeof raw === "number" && Number.isInteger(raw) && raw >= -2147483648 && raw <= 2147483647) return raw;
      break;
    case "int64":
    case "integer":
      if (typeof raw === "bigint" || Number.isSafeInteger(raw)) return raw;
      break;
    case "number":
    case "double":
      if (typeof raw === "number" || typeof raw === "bigint") return Number(raw);
      break;
    case "bytes":
      return readSpecial(raw, "bytes", place);
    case "object":
      return readSpecial(raw, "runtime.RawExtension", place);
  }
  throw new Mismatch(raw, { of: "scalar", scalar }, place);
}

/** The zero value of a type as Go has it; a time has none. */
function zeroOf(type: ValueType): unknown {
  switch (type.of) {
    case "scalar":
      return type.scalar === "string" || type.scalar === "bytes"
        ? ""
        : type.scalar === "boolean"
          ? false
          : type.scalar === "object"
            ? undefined
            : 0;
    case "list":
      return [];
    case "map":
      return emptyObject();
    case "definition":
      return zeroOfDefinition(definition(type.name));
  }
}

function zeroOfDefinition(schema: Definition): unknown {
  if (schema.name === "resource.Quantity") return "0";
  if (schema.name === "intstr.IntOrString") return 0;
  if (schema.name === "apiextensions.v1.JSON") return null;
  if (schema.fields === undefined) return undefined;
  const out = emptyObject();
  for (const name of schema.alwaysFields) out[name] = zeroOf((schema.fields.get(name) as FieldSchema).type);
  return out;
}

/** What Go leaves out of a field that is not a pointer. */
export function isZero(value: unknown): boolean {
  if (value === "" || value === 0 || value === false) return true;
  if (Array.isArray(value)) return value.length === 0;
  return typeof value === "object" && value !== null && Object.keys(value).length === 0;
}
