// What a server offers, according to its own discovery and OpenAPI documents: every operation of every resource, with
// its query parameters and the fields of its options. The cases are generated from upstream's, which is recorded.
import { readFileSync, writeFileSync } from "node:fs";
import type { Server } from "./server.ts";

export type Operation = {
  readonly method: string;
  /** Below the API group's root, as in `/namespaces/{namespace}/{resource}/{name}/status`. */
  readonly path: string;
  /** OpenAPI's `x-kubernetes-action`. */
  readonly action: string;
  readonly parameters: readonly string[];
  /** The fields of a body that is not the resource itself, such as DeleteOptions or an Eviction. */
  readonly fields: readonly string[];
};

/** By API version and resource, as in `apps/v1 deployments`. */
export type Surface = ReadonlyMap<string, readonly Operation[]>;

type Schema = { $ref?: string; allOf?: Schema[]; properties?: Record<string, Schema> };
type Parameter = { name: string; in: string };
type Method = {
  "x-kubernetes-action"?: string;
  parameters?: Parameter[];
  requestBody?: { content: Record<string, { schema: Schema }> };
};
type Document = {
  paths: Record<string, Record<string, Method> & { parameters?: Parameter[] }>;
  components: { schemas: Record<string, Schema> };
};
type Resource = { name: string; kind: string; verbs: string[] };

const actionOfVerb: Readonly<Record<string, string>> = { create: "post", update: "put", watch: "list" };

export async function readSurface({ send }: Server): Promise<Surface> {
  const get = async <T>(path: string): Promise<T> => (await send({ method: "GET", path })).body as T;
  const { groups } = await get<{ groups: { versions: { groupVersion: string }[] }[] }>("/apis");
  const surface = new Map<string, Operation[]>();
  for (const apiVersion of ["v1", ...groups.flatMap(({ versions }) => versions.map((each) => each.groupVersion))]) {
    const root = apiVersion === "v1" ? "/api/v1" : `/apis/${apiVersion}`;
    const { resources } = await get<{ resources: Resource[] }>(root);
    const document = await get<Document>(`/openapi/v3${root}`);
    for (const resource of resources.filter(({ name }) => !name.includes("/")))
      surface.set(`${apiVersion} ${resource.name}`, operationsOf(document, root, resource));
    for (const { name, verbs } of resources) {
      const [resource, subresource = ""] = name.split("/");
      const own = (surface.get(`${apiVersion} ${resource}`) ?? []).filter(
        (each) => subresourceOf(each) === subresource,
      );
      const isDescribed = (verb: string): boolean =>
        own.some(({ action }) => action === "connect" || action === (actionOfVerb[verb] ?? verb));
      const missing = verbs.filter((verb) => !isDescribed(verb));
      if (missing.length > 0) throw new Error(`discovery has ${missing.join()} of ${name}, and OpenAPI does not`);
    }
  }
  return surface;
}

export function subresourceOf({ path }: Operation): string {
  return /\{name\}\/(\w+)/.exec(path)?.[1] ?? "";
}

function operationsOf(document: Document, root: string, resource: Resource): Operation[] {
  const pattern = new RegExp(`^${root}((?:/watch)?(?:/namespaces/\\{namespace\\})?)/${resource.name}(/\\{name\\}.*)?$`);
  return Object.entries(document.paths).flatMap(([full, { parameters: shared = [], ...methods }]) => {
    const [, before, after = ""] = pattern.exec(full) ?? [];
    if (before === undefined) return [];
    return Object.entries(methods).map(([method, { parameters = [], requestBody, ...rest }]) => {
      const [body] = Object.values(requestBody?.content ?? {});
      const isOptions = body !== undefined && !body.schema.$ref?.endsWith(`.${resource.kind}`);
      return {
        method: method.toUpperCase(),
        path: `${before}/{resource}${after}`,
        action: rest["x-kubernetes-action"] ?? "",
        parameters: [...shared, ...parameters].flatMap((each) => (each.in === "query" ? [each.name] : [])).sort(),
        fields: isOptions ? fieldsOf(document, body.schema).sort() : [],
      };
    });
  });
}

function fieldsOf(document: Document, schema: Schema): string[] {
  const reference = (schema.allOf?.[0] ?? schema).$ref?.split("/").at(-1);
  const { properties = {} } = (reference === undefined ? schema : document.components.schemas[reference]) ?? {};
  return Object.entries(properties).flatMap(([name, property]) => {
    if (["apiVersion", "kind", "metadata", "status"].includes(name)) return [];
    const inner = fieldsOf(document, property);
    return inner.length === 0 ? [name] : inner.map((field) => `${name}.${field}`);
  });
}

const file = new URL("recorded/surface.tsv", import.meta.url);

/** One line per operation, which ends with the resources that have it. */
export function writeSurface(surface: Surface): void {
  const resourcesOf = new Map<string, string[]>();
  for (const [resource, operations] of surface) {
    for (const { method, path, action, parameters, fields } of operations) {
      const key = [method, path, action, parameters.join(), fields.join()].join("\t");
      resourcesOf.set(key, [...(resourcesOf.get(key) ?? []), resource]);
    }
  }
  const lines = [...resourcesOf].map(([key, resources]) => `${key}\t${resources.sort().join()}\n`);
  writeFileSync(file, lines.sort().join(""));
}

export function recordedSurface(): Surface {
  const surface = new Map<string, Operation[]>();
  const listOf = (text = ""): string[] => (text === "" ? [] : text.split(","));
  for (const line of readFileSync(file, "utf8").trimEnd().split("\n")) {
    const [method = "", path = "", action = "", parameters, fields, resources] = line.split("\t");
    const operation = { method, path, action, parameters: listOf(parameters), fields: listOf(fields) };
    for (const resource of listOf(resources)) surface.set(resource, [...(surface.get(resource) ?? []), operation]);
  }
  return surface;
}
