// Struct literals. Those of an admission policy, such as `Object.spec{replicas: 1}`, evaluate to maps. Those of
// protobuf's well-known types, which CEL always has, evaluate to the value that they wrap.
import type { StructDeclaration } from "../check/checker.ts";
import { dynType, intType, listOf, mapOf, namedType, type StaticType, stringType } from "../check/static-type.ts";
import { fail } from "../runtime/failure.ts";
import { Duration, nanosPerSecond, Timestamp } from "../runtime/time.ts";
import { type MapValue, numberOf, typeNameOf, Uint, type Value } from "../runtime/value.ts";

type WellKnown = {
  readonly type: StaticType;
  readonly fields: Readonly<Record<string, StaticType>>;
  readonly build: (fields: MapValue) => Value;
};

const jsonObject = mapOf(stringType, dynType);
const jsonList = listOf(dynType);

function wrapper(zero: Value, narrow: (value: Value) => Value = (value) => value): WellKnown {
  const type = namedType(typeNameOf(zero));
  return {
    type: { ...type, isWrapper: true },
    fields: { value: type },
    build: (fields) => narrow(fields.get("value") ?? zero),
  };
}

function within(min: number, max: number): (value: Value) => Value {
  return (value) => {
    const number = numberOf(value) ?? Number.NaN;
    return number >= min && number <= max ? value : fail("integer overflow");
  };
}

function timeType(name: string, make: (nanos: bigint) => Value): WellKnown {
  const read = (fields: MapValue, field: string): bigint => {
    const value = fields.get(field) ?? 0n;
    return typeof value === "bigint" ? value : fail(`unsupported field type for ${field}`);
  };
  return {
    type: namedType(name),
    fields: { seconds: intType, nanos: intType },
    build: (fields) => make(read(fields, "seconds") * nanosPerSecond + read(fields, "nanos")),
  };
}

const wellKnown: ReadonlyMap<string, WellKnown> = new Map(
  Object.entries<WellKnown>({
    BoolValue: wrapper(false),
    BytesValue: wrapper(new Uint8Array()),
    DoubleValue: wrapper(0),
    FloatValue: wrapper(0, (value) => Math.fround(Number(numberOf(value)))),
    Int32Value: wrapper(0n, within(-(2 ** 31), 2 ** 31 - 1)),
    Int64Value: wrapper(0n),
    StringValue: wrapper(""),
    UInt32Value: wrapper(new Uint(0n), within(0, 2 ** 32 - 1)),
    UInt64Value: wrapper(new Uint(0n)),
    Duration: timeType("duration", (nanos) => new Duration(nanos)),
    Timestamp: timeType("timestamp", (nanos) => new Timestamp(nanos)),
    ListValue: { type: jsonList, fields: { values: jsonList }, build: (fields) => fields.get("values") ?? [] },
    Struct: { type: jsonObject, fields: { fields: jsonObject }, build: (fields) => fields.get("fields") ?? new Map() },
    Value: {
      type: dynType,
      fields: {
        null_value: intType,
        number_value: namedType("double"),
        string_value: stringType,
        bool_value: namedType("bool"),
        struct_value: jsonObject,
        list_value: jsonList,
      },
      build: (fields) => (fields.has("null_value") ? null : ([...fields.values()].at(-1) ?? null)),
    },
  }).map(([name, type]) => [`google.protobuf.${name}`, type]),
);

const jsonPatchFields = { op: stringType, path: stringType, from: stringType, value: dynType };

/** `roots` are the names that an environment declares, each with the names below it: `Object`, `Object.spec`. */
export function declareStruct(name: string, roots: readonly string[], asMap: boolean): StructDeclaration | undefined {
  const known = wellKnown.get(name);
  if (known !== undefined) return { type: known.type, fieldType: (field) => ownField(known.fields, field) };
  if (!roots.includes(name.split(".", 1)[0] ?? "")) return undefined;
  if (asMap) return { type: jsonObject, fieldType: () => dynType };
  const fieldType: StructDeclaration["fieldType"] =
    name === "JSONPatch" ? (field) => ownField(jsonPatchFields, field) : () => dynType;
  return { type: { kind: "struct", name, params: [], fieldType }, fieldType };
}

function ownField(fields: WellKnown["fields"], name: string): StaticType | undefined {
  return Object.hasOwn(fields, name) ? fields[name] : undefined;
}

export function buildStruct(name: string, fields: MapValue): Value {
  const known = wellKnown.get(name);
  return known === undefined ? fields : known.build(fields);
}
