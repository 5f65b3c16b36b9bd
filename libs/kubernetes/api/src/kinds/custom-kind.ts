// The behaviour of a custom resource, in place of the tables and strategies of built-in kinds. libs/apiserver/crd builds it from
// the CRD. Generic code checks `kind.custom` before it consults the tables.
import type { JSONSchemaProps, WebhookConversion } from "../gen/apiextensions-v1.ts";
import type { JsonObject } from "../object/json.ts";
import type { KubeObject } from "../object/kube-object.ts";
import type { AnyPrinter } from "../tables/printer.ts";

/** Accessors for the scale subresource. */
export type CustomScale = {
  readonly replicas: (object: KubeObject) => number | undefined;
  readonly current: (object: KubeObject) => number;
  /** Undefined where the resource has no selector. */
  readonly selector: ((object: KubeObject) => string) | undefined;
  /** A copy with other replicas. */
  readonly withReplicas: (object: KubeObject, replicas: number) => KubeObject;
};

export type CustomKind = {
  /** Changes whenever the same stored object may be presented differently. */
  readonly variant: string;
  /** The storage version, such as `example.com/v1`. */
  readonly storedAs: string;
  /** Prunes and reports unknown fields, and applies defaults unless `sparse` is set. */
  readonly conform: (
    body: JsonObject,
    options?: { readonly sparse: boolean },
  ) => {
    readonly value: Record<string, unknown>;
    /** Paths of the pruned fields. */
    readonly unknown: readonly string[];
  };
  /** Presents a stored object at this version, whichever schema it was written with. */
  readonly read: (stored: KubeObject) => KubeObject;
  /** Determines how lists and maps merge, and is published in OpenAPI. */
  readonly schema: JSONSchemaProps | undefined;
  readonly printer: AnyPrinter;
  /** Selectable fields other than name and namespace, with accessors for their string values. */
  readonly selectable: ReadonlyMap<string, (object: KubeObject) => string>;
  /** Set where the resource can be scaled. */
  readonly scale: CustomScale | undefined;
  /** The conversion webhook; undefined if versions differ only in apiVersion. */
  readonly conversion: WebhookConversion | undefined;
  /** The warning for clients that use a deprecated version. */
  readonly deprecation: string | undefined;
};
