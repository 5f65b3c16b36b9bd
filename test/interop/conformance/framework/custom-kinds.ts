// CRDs that a test defines for itself, and their custom resources.
import { isGone } from "./api-operations.ts";
import type { TestContext } from "./test-context.ts";

export type CustomObject = {
  readonly apiVersion: string;
  readonly metadata: { readonly name: string; readonly resourceVersion: string };
  readonly [field: string]: unknown;
};

export type Version = { readonly name: string; readonly storage: boolean; readonly [field: string]: unknown };

export type Definition = {
  readonly metadata: { readonly name: string };
  readonly spec: { readonly group: string; readonly versions: readonly Version[] };
  readonly status: { readonly conditions?: readonly { readonly message?: string }[] };
};

export type CustomKind = {
  /** As it was created. */
  readonly definition: Definition;
  readonly group: string;
  readonly plural: string;
  readonly kind: string;
  /** Path of the CRD. */
  readonly path: string;
  /** Path of its objects, in the test's namespace unless the kind is cluster-scoped. */
  objects(version: string): string;
};

export const definitions = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";

/** A served version; without `properties` it preserves unknown fields. */
export function version(name: string, storage: boolean, properties?: object, more: object = {}): Version {
  const fields = properties === undefined ? { "x-kubernetes-preserve-unknown-fields": true } : { properties };
  return { name, storage, served: true, schema: { openAPIV3Schema: { type: "object", ...fields } }, ...more };
}

/** Served versions with the same schema; objects are stored in the first one. */
export function versionsWith(schema: object, ...names: readonly string[]): readonly Version[] {
  return names.map((name, index) => version(name, index === 0, undefined, { schema: { openAPIV3Schema: schema } }));
}

/** What a definition says beside its versions. */
export type DefinitionOptions = {
  /** Tells the kinds of one test apart. */
  readonly word?: string;
  readonly labels?: Readonly<Record<string, string>>;
  readonly group?: string;
  readonly scope?: "Namespaced" | "Cluster";
  readonly conversion?: object;
};

/** A CRD whose name is unique to this test. */
export function definitionOf(context: TestContext, versions: readonly Version[], options: DefinitionOptions = {}) {
  const { word = "thing", labels = {}, group = "stable.example.com", scope = "Namespaced", ...more } = options;
  const singular = `${context.namespace}-${word}`;
  const names = { singular, plural: `${singular}s`, kind: singular.replaceAll(/(^|-)./g, (at) => at.toUpperCase()) };
  return { metadata: { name: `${names.plural}.${group}`, labels }, spec: { group, scope, names, versions, ...more } };
}

/** Defines a kind, and waits until it is served. */
export async function defineKind(
  context: TestContext,
  versions: readonly Version[],
  options?: DefinitionOptions,
): Promise<CustomKind> {
  const wanted = definitionOf(context, versions, options);
  const { group, names, scope } = wanted.spec;
  const path = `${definitions}/${wanted.metadata.name}`;
  const definition = await context.create<Definition>(definitions, wanted);
  // Deleting objects may need the conversion webhook, so it must run until the CRD is gone.
  context.atEnd(async () => {
    await context.remove(path);
    await context.eventually("the definition to be gone", () => isGone(context, path), 30_000);
  });
  const place = scope === "Cluster" ? "" : `namespaces/${context.namespace}/`;
  const objects = (name: string): string => `/apis/${group}/${name}/${place}${names.plural}`;
  for (const { name } of versions) await context.eventually(`${name} to be served`, () => context.read(objects(name)));
  return { definition, group, plural: names.plural, kind: names.kind, path, objects };
}

/** Creates an object of the kind, in one of its versions. */
export function createObject(
  context: TestContext,
  { group, kind, objects }: CustomKind,
  at: string,
  name: string,
  fields: object,
): Promise<CustomObject> {
  return context.create(objects(at), { apiVersion: `${group}/${at}`, kind, metadata: { name }, ...fields });
}
