// Types as the checker sees them, and their derivation from the declared types of variables.
import { type CelType, celTypeName, fieldsOf } from "../cel-type.ts";
import { reservedWords } from "../syntax/parser.ts";

export type StaticType = {
  /** `parameter`: a type variable. `error`: the type of an expression whose error is reported already. */
  readonly kind: "dyn" | "error" | "list" | "map" | "null" | "opaque" | "parameter" | "primitive" | "struct" | "type";
  /** For concrete types, also the name that `type()` returns. */
  readonly name: string;
  readonly params: readonly StaticType[];
  /** A protobuf wrapper: a primitive that may be null. */
  readonly isWrapper?: boolean;
  /** Of a struct: the type of a field, or undefined if there is none of this name. */
  readonly fieldType?: (name: string) => StaticType | undefined;
};

export const durationName = "google.protobuf.Duration";
export const timestampName = "google.protobuf.Timestamp";
export const optionalName = "optional_type";

export const dynType: StaticType = { kind: "dyn", name: "dyn", params: [] };
export const errorType: StaticType = { kind: "error", name: "!error!", params: [] };
export const boolType: StaticType = namedType("bool");
export const intType: StaticType = namedType("int");
export const stringType: StaticType = namedType("string");

export function listOf(item: StaticType): StaticType {
  return { kind: "list", name: "list", params: [item] };
}

export function mapOf(key: StaticType, value: StaticType): StaticType {
  return { kind: "map", name: "map", params: [key, value] };
}

export function optionalOf(value: StaticType): StaticType {
  return { kind: "opaque", name: optionalName, params: [value] };
}

export function typeOf(type: StaticType): StaticType {
  return { kind: "type", name: "type", params: [type] };
}

/** The type without parameters that has this name. A library's types are opaque. */
export function namedType(name: string): StaticType {
  switch (name) {
    case "dyn":
      return { kind: "dyn", name, params: [] };
    case "null":
    case "null_type":
      return { kind: "null", name: "null_type", params: [] };
    case "bool":
    case "bytes":
    case "double":
    case "int":
    case "string":
    case "uint":
      return { kind: "primitive", name, params: [] };
    case "duration":
      return namedType(durationName);
    case "timestamp":
      return namedType(timestampName);
    default:
      return { kind: "opaque", name, params: [] };
  }
}

export function paramOf(type: StaticType, index = 0): StaticType {
  return type.params[index] ?? dynType;
}

export function isDynamic({ kind }: StaticType): boolean {
  return kind === "dyn" || kind === "error";
}

export function isSameType(a: StaticType, b: StaticType): boolean {
  if (a === b) return true;
  if (a.kind !== b.kind || a.name !== b.name || a.params.length !== b.params.length) return false;
  return a.params.every((param, index) => isSameType(param, paramOf(b, index)));
}

/** The type as error messages write it: `map(string, int)`. */
export function formatType(type: StaticType): string {
  if (type.kind === "null") return "null";
  if (type.name === durationName) return "duration";
  if (type.name === timestampName) return "timestamp";
  if (type.isWrapper === true) return `wrapper(${type.name})`;
  return type.params.length === 0 ? type.name : `${type.name}(${type.params.map(formatType).join(", ")})`;
}

/** `hidesUntyped`: what a schema gives no type is not accessible, as in Kubernetes; otherwise it is dynamic. */
export function staticTypeOf(type: CelType, hidesUntyped: boolean): StaticType {
  switch (type.kind) {
    case "list":
      return listOf(staticTypeOf(type.of, hidesUntyped));
    case "optional":
      return optionalOf(staticTypeOf(type.of, hidesUntyped));
    case "map":
      if (hidesUntyped && type.opaqueName !== undefined) return { kind: "struct", name: type.opaqueName, params: [] };
      return mapOf(
        type.key === undefined ? stringType : staticTypeOf(type.key, false),
        staticTypeOf(type.of, hidesUntyped),
      );
    case "object": {
      const fieldType = (name: string): StaticType | undefined => {
        const fields = fieldsOf(type);
        const key = reservedWords.has(name) && !Object.hasOwn(fields, name) ? `__${name}__` : name;
        const field = Object.hasOwn(fields, key) ? fields[key] : undefined;
        if (field === undefined || (hidesUntyped && field.isUntyped === true)) return undefined;
        return staticTypeOf(field, hidesUntyped);
      };
      return { kind: "struct", name: type.name, params: [], fieldType };
    }
    default:
      return namedType(celTypeName(type));
  }
}

/** The type of a variable that holds the result of an expression. Structs and library types become dynamic. */
export function declaredTypeOf(type: StaticType): CelType {
  if (type.kind === "list") return { kind: "list", of: declaredTypeOf(paramOf(type)) };
  if (type.kind === "map")
    return { kind: "map", key: declaredTypeOf(paramOf(type)), of: declaredTypeOf(paramOf(type, 1)) };
  const kinds = ["bool", "bytes", "double", "duration", "int", "null", "string", "timestamp", "uint"] as const;
  return { kind: kinds.find((kind) => kind === formatType(type)) ?? "dyn" };
}
