// Turns a case into an HTTP request. The encoding and the verb follow from a hash of the case's name, so that every run
// sends the same request, and the cases of one field go through several of them.
import { encodeProtobufObject, formatApiVersion, type JsonObject, type JsonValue, type Kind } from "@keelson/api";
import { stringify } from "yaml";
import { type Case, hashOf } from "./cases.ts";
import { type Edit, edited, type Path, valueAt } from "./edits.ts";

export type Request = {
  readonly method: string;
  readonly path: string;
  readonly contentType?: string;
  readonly body?: string | Uint8Array;
};

export type Response = { readonly code: number; readonly warnings: readonly string[]; readonly body: JsonObject };
export type Send = (request: Request) => Promise<Response>;

/** Where the objects of a kind are written. */
export type Target = { readonly kind: Kind; readonly namespace: string };

const mediaTypes = {
  json: "application/json",
  yaml: "application/yaml",
  protobuf: "application/vnd.kubernetes.protobuf",
  apply: "application/apply-patch+yaml",
  "merge patch": "application/merge-patch+json",
  "json patch": "application/json-patch+json",
  "strategic patch": "application/strategic-merge-patch+json",
} as const;

export type Transport = keyof typeof mediaTypes;

export function transportOf({ name, operation, edits, isMistyped }: Case, kind: Kind): Transport {
  const hash = hashOf(name);
  const touches = (pattern: RegExp): boolean => edits.some(({ path }) => pattern.test(path.join(".")));
  if (edits.length === 0 || touches(/^(apiVersion|kind|metadata(\.(name|namespace|resourceVersion))?)$/)) return "json";
  const choices: Transport[] = isMistyped === true ? ["json", "yaml"] : ["json", "json", "yaml", "protobuf"];
  const verbs = kind.subresources.find((subresource) => subresource.name === operation)?.verbs ?? kind.verbs;
  if (verbs.includes("patch")) {
    // Apply and strategic merge keep what a body omits, so they cannot express most removals.
    const isRemoval = edits.some(({ value }) => value === undefined);
    if (operation !== "create") choices.push("merge patch", "json patch");
    if (operation === "create" || !isRemoval) choices.push("apply");
    if (operation !== "create" && !isRemoval) choices.push("strategic patch");
  }
  const choice = choices[hash % choices.length] as Transport;
  // Custom resources have neither of these.
  return kind.custom !== undefined && (choice === "protobuf" || choice === "strategic patch") ? "json" : choice;
}

export function pathOf({ kind, namespace }: Target, ...rest: readonly string[]): string {
  const root = `/${kind.group === "" ? "api" : "apis"}/${formatApiVersion(kind)}`;
  return [root, ...(kind.namespaced ? ["namespaces", namespace] : []), kind.resource, ...rest].join("/");
}

export function nameIn(object: JsonObject): string {
  return valueAt(object, ["metadata", "name"]) as string;
}

/** `base` is the object as the fixture has it, and `stored` as the server has it; they are the same for a create. */
export function requestOf(
  each: Case,
  target: Target,
  { base, stored, isDryRun }: { readonly base: JsonObject; readonly stored: JsonObject; readonly isDryRun: boolean },
): Request {
  const { operation, edits } = each;
  const transport = transportOf(each, target.kind);
  const object = edited(transport === "apply" ? base : stored, edits);
  const isCreate = operation === "create";
  const isWhole = transport === "json" || transport === "yaml" || transport === "protobuf";
  const subresource = isCreate || operation === "update" ? [] : [operation];
  const resource = isCreate && isWhole ? [] : [nameIn(object) ?? nameIn(base), ...subresource];
  const query = `?fieldManager=${operation}${transport === "apply" ? "&force=true" : ""}${isDryRun ? "&dryRun=All" : ""}`;
  return {
    method: isWhole ? (isCreate ? "POST" : "PUT") : "PATCH",
    path: pathOf(target, ...resource) + query,
    contentType: mediaTypes[transport],
    body: bodyOf(transport, object, { stored, edits, definition: target.kind.definition ?? "" }),
  };
}

function bodyOf(
  transport: Transport,
  object: JsonObject,
  { stored, edits, definition }: { stored: JsonObject; edits: readonly Edit[]; definition: string },
): string | Uint8Array {
  switch (transport) {
    case "json":
    case "apply":
      return JSON.stringify(object);
    case "yaml":
      return stringify(object, { version: "1.1", aliasDuplicateObjects: false });
    case "protobuf":
      return encodeProtobufObject(definition, object) ?? "";
    case "json patch":
      return JSON.stringify(edits.flatMap((edit, index) => operationsOf(edit, edited(stored, edits.slice(0, index)))));
    default: {
      // A list can only be sent whole.
      const paths = edits.map(({ path }) => upTo(path, (index) => typeof path[index + 1] === "number"));
      const patch = paths.map((path) => ({ path, value: valueAt(object, path) ?? null }));
      return JSON.stringify(edited({}, patch));
    }
  }
}

function operationsOf(edit: Edit, before: JsonObject): JsonValue[] {
  const path = upTo(edit.path, (index) => valueAt(before, edit.path.slice(0, index + 1)) === undefined);
  const pointer = path.map((part) => `/${String(part).replaceAll("~", "~0").replaceAll("/", "~1")}`).join("");
  const exists = valueAt(before, path) !== undefined;
  if (edit.value === undefined) return exists ? [{ op: "remove", path: pointer }] : [];
  return [{ op: exists ? "replace" : "add", path: pointer, value: valueAt(edited(before, [edit]), path) ?? null }];
}

/** The path up to and including the first part that satisfies `isLast`. */
function upTo(path: Path, isLast: (index: number) => boolean): Path {
  const last = path.findIndex((_, index) => isLast(index));
  return last < 0 ? path : path.slice(0, last + 1);
}
