// The variants of one operation: plain, with each parameter, with each field of its options, and under each kind of
// admission.
import { isJsonObject, type JsonObject, type JsonValue, type Kind } from "@keelson/api";
import { must } from "@keelson/base";
import { editsBetween } from "../edits.ts";
import { changed } from "../sequences/objects.ts";
import { deniedUser, mutatedUser, operations } from "./admission.ts";
import { connectMutations, entryOf, fieldValues, parameterValues } from "./options.ts";
import { subresources } from "./subjects.ts";
import { type Operation, subresourceOf } from "./surface.ts";

type Changes = Readonly<Record<string, JsonValue>>;

export type Variant = {
  readonly name: string;
  readonly query?: string;
  /** What the client changes in the usual body. */
  readonly changes?: Changes;
  /** What the mutating webhook changes in it. */
  readonly mutation?: Changes;
  /** The webhook that denies the request. */
  readonly deniedBy?: string;
  readonly user?: string;
  readonly isApply?: boolean;
  /** The request names an object that does not exist. */
  readonly isMissing?: boolean;
};

/** The operation that admission sees, by OpenAPI's action. */
const admittedAs: Readonly<Record<string, string>> = {
  post: "CREATE",
  put: "UPDATE",
  patch: "UPDATE",
  delete: "DELETE",
  deletecollection: "DELETE",
  connect: "CONNECT",
};

/** These get all values of each parameter and field, and others the first: a graceful kind, a plain one, a custom one. */
const thoroughKinds: ReadonlySet<string> = new Set(["Pod", "ConfigMap", "Widget"]);
const thoroughSubresources: ReadonlySet<string> = new Set(["token", "scale"]);

export function stepNameOf({ method, path }: Operation, { name }: Variant): string {
  return `${method} ${path.replace("/namespaces/{namespace}", "/{namespace}")} ${name}`.trim();
}

export function variantsOf({ kind }: Kind, operation: Operation): Variant[] {
  const subresource = subresourceOf(operation);
  must(subresources[subresource], `the subresource ${subresource} has a body to try`);
  const isThorough = thoroughKinds.has(kind) || thoroughSubresources.has(subresource);
  const chosen = <T>(values: readonly T[]): readonly T[] => (isThorough ? values : values.slice(0, 1));
  // The paths below /watch are deprecated, and share their code with `?watch=true`.
  if (operation.action.startsWith("watch")) return [{ name: "" }];
  // OpenAPI omits the preconditions of a deletion.
  const undocumented = operation.action === "delete" ? ["uid", "resourceVersion"] : [];
  const withParameter = [...operation.parameters, ...undocumented].flatMap((name) =>
    chosen(must(parameterValues[name], `the parameter ${name} has values`)).map((value) => ({
      name: `?${name}=${value}`,
      query: `${name}=${value}`,
      ...(name === "fieldValidation" ? { changes: { unknown: 1 } } : {}),
      isApply: name === "force",
    })),
  );
  const watching = withParameter
    .filter(({ query }) => operation.action === "list" && isThorough && !query.startsWith("watch="))
    .map(({ name, query }) => ({ name: `${name}&watch=true`, query: `${query}&watch=true` }));
  const entries = new Set(operation.fields.map((field) => must(entryOf(field), `the field ${field} has values`)));
  const withField = [...entries].flatMap((path) =>
    chosen(fieldValues[path] ?? []).flatMap((value) => {
      const name = `${path}=${JSON.stringify(value)}`;
      const byClient = { name, changes: { [path]: value } };
      return operation.method === "DELETE"
        ? [byClient]
        : [byClient, { name: `webhook sets ${name}`, mutation: { [path]: value } }];
    }),
  );
  return [
    { name: "" },
    ...withParameter,
    ...watching,
    ...withField,
    ...mixed(operation, isThorough),
    ...admissionVariants(operation),
  ];
}

/** Options in both the query and the body, and a missing object. */
function mixed({ action, path, fields, parameters }: Operation, isThorough: boolean): Variant[] {
  const variants: Variant[] = [];
  if (path.includes("{name}")) variants.push({ name: "missing", isMissing: true });
  if (action === "patch") variants.push({ name: "apply, missing", isApply: true, isMissing: true });
  if (action === "post") variants.push({ name: "generated name", changes: { metadata: { generateName: "prefix-" } } });
  const field = fields.find((each) => each.endsWith("gracePeriodSeconds"));
  if (field !== undefined && parameters.includes("dryRun") && isThorough) {
    variants.push({ name: `?dryRun=All, ${field}=7`, query: "dryRun=All", changes: { [field]: 7 } });
    variants.push({ name: "?gracePeriodSeconds=0, a body", query: "gracePeriodSeconds=0", changes: {} });
  }
  return variants;
}

function admissionVariants(operation: Operation): Variant[] {
  const own = admittedAs[operation.action];
  if (own === undefined) return [];
  const mutations = Object.entries(connectMutations)
    .filter(([name]) => own === "CONNECT" && operation.parameters.includes(name))
    .map(([name, value]) => ({ name: `webhook sets ${name}`, query: "stdout=true", mutation: { [name]: value } }));
  const renaming =
    subresourceOf(operation) === "" ? [] : [{ name: "webhook renames", mutation: { "metadata.name": "effects-c" } }];
  return [
    { name: "mutating webhook denies", deniedBy: "mutating" },
    { name: "validating webhook denies", deniedBy: "validating" },
    { name: "policy denies", user: deniedUser([own]) },
    { name: "policy denies other operations", user: deniedUser(operations.filter((each) => each !== own)) },
    ...(own === "CONNECT"
      ? mutations
      : [{ name: "webhook labels", mutation: { "metadata.labels.webhook": "mutated" } }]),
    ...(own === "CREATE" ? renaming : []),
    ...(own === "CREATE" || own === "UPDATE" ? [{ name: "policy labels", user: mutatedUser }] : []),
  ];
}

/** A webhook's response to a review. */
export function verdictOf({ deniedBy, mutation }: Variant, webhook: string, review: JsonObject): JsonObject {
  if (webhook === deniedBy) return { allowed: false };
  if (webhook !== "mutating" || mutation === undefined) return { warnings: [], auditAnnotations: { seen: "true" } };
  const object = isJsonObject(review["object"]) ? review["object"] : {};
  const edits = editsBetween(object, changed(object, mutation));
  return { patch: edits.map(({ path, value = null }) => ({ op: "add", path: `/${path.join("/")}`, value })) };
}
