// Built-in kinds that upstream does not have. The import of a Kubernetes release leaves this file alone. Like custom
// resources, they are served as JSON and YAML, so they need no protobuf field numbers. See "Add a kind" in the README.

/**
 * Field names with their types: `string`, `boolean`, `int32`, `int64`, `double`, `bytes`, or a definition such as
 * `meta.v1.Time`. `[]` before a type makes a list, and `{}` a map.
 */
export type FieldTypes = Readonly<Record<string, string>>;

export type KeelsonKind = {
  /** Its first word prefixes the definitions: `demo.keelson.io` gives `demo.v1.Greeting`. */
  readonly group: `${string}.keelson.io`;
  readonly version: string;
  readonly kind: string;
  readonly resource: string;
  readonly namespaced: boolean;
  readonly shortNames?: readonly string[];
  readonly spec: FieldTypes;
  /** With it, the kind has a `status` subresource. */
  readonly status?: FieldTypes;
  /** Nested objects, by their definition's name, such as `demo.v1.Recipient`. */
  readonly definitions?: Readonly<Record<string, FieldTypes>>;
};

/** No release has needed such a kind yet. The list is the one place to add one; tables.test.ts tries it with an example. */
export const keelsonKinds: readonly KeelsonKind[] = [];
