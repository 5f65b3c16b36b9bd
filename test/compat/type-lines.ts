// Flattens a type into lines of which a compatible change loses none. Of a value that users pass, the lines say what is taken and
// which fields are required. Of a value that they get, the lines say what kind each field has, and whether it is always there.
import { type Checker, SignatureKind, SymbolFlags, type Type, TypeFlags } from "typescript/sync";
import { must } from "@keelson/base";

type Place = {
  /** Such as `connect().get(1).revision`: `()` is a function's result, and `(1)` its second argument. */
  readonly path: string;
  readonly isInput: boolean;
  /** The IDs of the enclosing types, at which a recursive type ends. */
  readonly within: readonly number[];
};

/** Ends generic types that make a new type at each level. */
const depthMax = 12;
/** Their members are not ours, or are recorded as gRPC messages. */
const foreignFiles = /\/node_modules\/|\/lib\.[\w.]+\.d\.ts$|\/wire\/src\/gen\//;

const primitives = [
  [TypeFlags.StringLike, "string"],
  [TypeFlags.NumberLike, "number"],
  [TypeFlags.BigIntLike, "bigint"],
  [TypeFlags.BooleanLike, "boolean"],
  [TypeFlags.Null, "null"],
  [TypeFlags.Undefined | TypeFlags.Void | TypeFlags.Never, "undefined"],
] as const;

/** `type` is that of a value which users get. */
export function linesOfType(checker: Checker, type: Type, path: string): readonly string[] {
  return [...new Set(flatten(checker, type, { path, isInput: false, within: [] }))];
}

function* flatten(checker: Checker, declared: Type | undefined, place: Place): Generator<string> {
  const { path, isInput, within } = place;
  if (declared === undefined || declared.isErrorType()) throw new Error(`the compiler cannot resolve ${path}`);
  const isGeneric = (declared.flags & TypeFlags.Instantiable) !== 0;
  const type = (isGeneric ? checker.getBaseConstraintOfType(declared) : undefined) ?? declared;
  const variants = type.isUnionType() ? type.getTypes() : [type];
  const isOptional = variants.some((variant) => primitiveOf(variant) === "undefined");
  const say = (kind: string): string => `${path} ${isInput ? "takes" : isOptional ? "may be" : "is"} ${kind}`;
  const inside = { ...place, within: [...within, ...variants.map(({ id }) => id)] };
  for (const variant of variants) {
    const primitive = primitiveOf(variant);
    if (isInput && variant.isStringLiteralType()) yield say(JSON.stringify(variant.value));
    else if (primitive !== undefined) yield* isInput || primitive !== "undefined" ? [say(primitive)] : [];
    else if (variant.isTypeParameter() && variant !== declared) yield* flatten(checker, variant, place);
    else if (!variant.isObjectType() && !variant.isIntersectionType()) yield* isInput ? [say("anything")] : [];
    else {
      const foreign = foreignNameOf(checker, variant);
      yield say(foreign ?? "object");
      if (within.includes(variant.id) || path.split(/[.(<[]/).length > depthMax) continue;
      // A result that extends `AsyncIterable` still is one.
      const target = variant.isTypeReference() ? variant.getTarget() : variant;
      if (foreign === undefined && !isInput)
        for (const base of target.getBaseTypes() ?? [])
          if (foreignNameOf(checker, base) !== undefined) yield* flatten(checker, base, inside);
      if (foreign === undefined) yield* members(checker, variant, inside);
      else if (variant.isTypeReference() && foreign !== "Uint8Array")
        for (const [index, argument] of checker.getTypeArguments(variant).entries())
          yield* flatten(checker, argument, { ...inside, path: path + (foreign === "array" ? "[]" : `<${index}>`) });
    }
  }
}

function* members(checker: Checker, type: Type, place: Place): Generator<string> {
  const { path, isInput } = place;
  const signatures = checker.getSignaturesOfType(type, SignatureKind.Call);
  for (const signature of signatures) {
    const parameters = signature.getParameters().map((parameter) => checker.getTypeOfSymbol(parameter));
    for (const [index, parameter] of parameters.entries())
      yield* flatten(checker, parameter, { ...place, path: `${path}(${index})`, isInput: !isInput });
    const isRequired = (one: Type | undefined): boolean =>
      !checker.isTypeAssignableTo(checker.getUndefinedType(), must(one, "a parameter has a type"));
    if (!isInput)
      yield requiresLine(
        path,
        parameters.flatMap((one, index) => (isRequired(one) ? [`${index}`] : [])),
      );
    yield* flatten(checker, checker.getReturnTypeOfSignature(signature), { ...place, path: `${path}()` });
  }
  const properties = checker.getPropertiesOfType(type).filter(({ name }) => !name.includes("#"));
  for (const property of properties)
    yield* flatten(checker, checker.getTypeOfSymbol(property), { ...place, path: `${path}.${nameOf(property)}` });
  for (const { valueType } of checker.getIndexInfosOfType(type))
    yield* flatten(checker, valueType, { ...place, path: `${path}.*` });
  const required = properties.filter(({ flags }) => (flags & SymbolFlags.Optional) === 0).map(nameOf);
  if (isInput && signatures.length === 0) yield requiresLine(path, required);
}

/** The compiler's name for a symbol key ends with a number that differs between runs. */
function nameOf(property: { readonly name: string }): string {
  return property.name.replace(/^.*@(\w+)@\d+$/, "@$1");
}

/** `missing` of surface.ts accepts a later line that requires fewer. */
export function requiresLine(path: string, names: readonly string[]): string {
  return `${path} requires {${names.toSorted().join(",")}}`;
}

/** A branded number counts as a number. */
function primitiveOf(type: Type): string | undefined {
  const parts = type.isIntersectionType() ? type.getTypes() : [type];
  return primitives.find(([flags]) => parts.some((part) => (part.flags & flags) !== 0))?.[1];
}

function foreignNameOf(checker: Checker, type: Type): string | undefined {
  if (checker.isArrayType(type) || checker.isTupleType(type)) return "array";
  const symbol = type.getSymbol();
  const file = symbol?.declarations[0]?.path ?? "";
  if (symbol === undefined || !foreignFiles.test(file)) return undefined;
  if (file.includes("/wire/")) return "protobuf";
  // `Record` and `Omit` are declared there too, but their members are ours.
  return (symbol.flags & (SymbolFlags.Interface | SymbolFlags.Class)) === 0 ? undefined : symbol.name;
}
