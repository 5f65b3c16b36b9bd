// The tables of all built-in kinds and their definitions: those imported from upstream, and Keelson's own in the same form.
import { assert } from "@keelson/base";
import upstreamKinds from "../../data/kinds.json" with { type: "json" };
import upstreamDefinitions from "../../data/schema.json" with { type: "json" };
import { type KeelsonKind, keelsonKinds } from "./keelson-kinds.ts";

export type SubresourceRow = { readonly name: string; readonly kind: string; readonly verbs: readonly string[] };

export type KindRow = {
  readonly group: string;
  readonly version: string;
  readonly resource: string;
  readonly kind: string;
  readonly namespaced: boolean;
  readonly shortNames?: readonly string[];
  readonly categories?: readonly string[];
  readonly verbs: readonly string[];
  readonly subresources: readonly SubresourceRow[];
};

export type RawExtra = {
  list?: "atomic" | "set" | "map";
  keys?: string[];
  map?: "atomic" | "granular";
  merge?: string;
  patch?: string;
  gate?: string;
};

/** A type that ends with `?` is omitted when zero, with `!` always written, and with `~` a Go struct by value. */
export type RawField = string | [string, RawExtra];

export type RawDefinition = {
  gvk?: [string, string, string];
  everywhere?: string;
  map?: "atomic" | "granular";
  required?: string[];
  type?: string;
  format?: string;
  fields?: Readonly<Record<string, RawField>>;
};

export type Tables = {
  readonly kinds: readonly KindRow[];
  readonly definitions: Readonly<Record<string, RawDefinition>>;
};

export const tables: Tables = keelsonKinds.reduce(withKind, {
  kinds: upstreamKinds,
  definitions: upstreamDefinitions as unknown as Tables["definitions"],
});

export function withKind({ kinds, definitions }: Tables, own: KeelsonKind): Tables {
  const { group, version, resource, kind, namespaced, shortNames = [] } = own;
  const added = definitionsOf(own);
  // Keys in the store have no group.
  assert(!kinds.some((other) => other.resource === resource), `the resource name ${resource} is new`);
  for (const name of Object.keys(added)) assert(!Object.hasOwn(definitions, name), `the definition ${name} is new`);
  const verbs = ["delete", "deletecollection", "get", "list", "patch", "post", "put"];
  const subresources = own.status === undefined ? [] : [{ name: "status", kind, verbs: ["get", "patch", "put"] }];
  return {
    kinds: [...kinds, { group, version, resource, kind, namespaced, shortNames, verbs, subresources }],
    definitions: { ...definitions, ...added },
  };
}

function definitionsOf({ group, version, kind, spec, status, definitions }: KeelsonKind): Tables["definitions"] {
  const name = `${group.slice(0, group.indexOf("."))}.${version}.${kind}`;
  const typeMeta = { apiVersion: "string", kind: "string" };
  const parts = { spec: `${name}Spec!`, ...(status && { status: `${name}Status~` }) };
  const nested = { [`${name}Spec`]: spec, ...(status && { [`${name}Status`]: status }), ...definitions };
  return {
    [name]: { gvk: [group, version, kind], fields: { ...typeMeta, metadata: "meta.v1.ObjectMeta!", ...parts } },
    [`${name}List`]: {
      gvk: [group, version, `${kind}List`],
      required: ["items"],
      fields: { ...typeMeta, items: `[]${name}!`, metadata: "meta.v1.ListMeta!" },
    },
    ...Object.fromEntries(Object.entries(nested).map(([inner, fields]) => [inner, { fields }])),
  };
}
