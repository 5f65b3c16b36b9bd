// Types that expressions are checked against. An object's fields may be a function, so that types can refer to themselves.

export type CelType = Shape & {
  /** The most characters, items or entries that a value can have, for the cost estimate. */
  readonly sizeMax?: number;
  /** The schema gives no type, so a new expression cannot select a field of this type. */
  readonly isUntyped?: boolean;
};

type Shape =
  | {
      readonly kind:
        | "authorizer"
        | "bool"
        | "bytes"
        | "double"
        | "duration"
        | "dyn"
        | "int"
        | "null"
        | "string"
        | "timestamp"
        | "uint";
    }
  | {
      readonly kind: "list";
      readonly of: CelType;
      /** For a list whose order is irrelevant: `set`, or the fields that identify an item. */
      readonly identity?: "set" | readonly string[];
    }
  | {
      readonly kind: "map";
      readonly of: CelType;
      /** Default: string. */
      readonly key?: CelType;
      /** For an object whose schema names no fields: new expressions see it as a struct of this name, without fields. */
      readonly opaqueName?: string;
    }
  | { readonly kind: "optional"; readonly of: CelType }
  | {
      readonly kind: "object";
      /** One name, one set of fields: `Pod`, `Pod.spec`. */
      readonly name: string;
      readonly fields: Readonly<Record<string, CelType>> | (() => Readonly<Record<string, CelType>>);
    };

/** The name of a type: `map<string, int>`. */
export function celTypeName(type: CelType): string {
  switch (type.kind) {
    case "timestamp":
      return "google.protobuf.Timestamp";
    case "duration":
      return "google.protobuf.Duration";
    case "authorizer":
      return "kubernetes.authorization.Authorizer";
    case "list":
    case "optional":
      return `${type.kind}<${celTypeName(type.of)}>`;
    case "map":
      return `map<${celTypeName(type.key ?? { kind: "string" })}, ${celTypeName(type.of)}>`;
    case "object":
      return type.name;
    default:
      return type.kind;
  }
}

type Fields = Readonly<Record<string, CelType>>;

const computedFields = new WeakMap<() => Fields, Fields>();

export function fieldsOf({ fields }: Extract<CelType, { readonly kind: "object" }>): Fields {
  if (typeof fields !== "function") return fields;
  const computed = computedFields.get(fields) ?? fields();
  computedFields.set(fields, computed);
  return computed;
}
