// Validates the apiVersion, kind and metadata of the values that are marked x-kubernetes-embedded-resource.
import {
  conform,
  dns1035LabelProblems,
  isJsonObject,
  jsonEqual,
  type JsonObject,
  type KubeObject,
  pathSegmentProblems,
  type Problems,
  validateObjectMeta,
} from "@keelson/api";
import { anywhere, type Schema } from "../schema/schema.ts";
import { eachInner } from "./correlate.ts";

const hasEmbedded = anywhere((schema) => schema["x-kubernetes-embedded-resource"] === true);

/** Values that equal `old` are skipped. */
export function validateEmbeddedResources(value: unknown, old: unknown, schema: Schema, problems: Problems): void {
  if (!hasEmbedded(schema) || (old !== undefined && jsonEqual(value, old))) return;
  if (schema["x-kubernetes-embedded-resource"] === true && isJsonObject(value)) validateResource(value, problems);
  eachInner({ value, old, schema }, problems, validateEmbeddedResources);
}

function validateResource({ apiVersion, kind, metadata }: JsonObject, problems: Problems): void {
  validateText(apiVersion, problems.at("apiVersion"), (text) =>
    text.split("/").length > 2 ? [`unexpected GroupVersion string: ${text}`] : [],
  );
  validateText(kind, problems.at("kind"), kindProblems);
  if (metadata === undefined || metadata === null) return;
  const conformed = conform(metadata, "meta.v1.ObjectMeta", { sparse: true });
  if (!conformed.ok) return problems.at("metadata").invalid(metadata, conformed.message);
  const { name = "", ...rest } = conformed.value as KubeObject["metadata"];
  // An embedded object does not need a name.
  const object = { metadata: { ...rest, name: name || "unnamed" } };
  validateObjectMeta(
    object,
    { namespaced: (rest.namespace ?? "") !== "" },
    pathSegmentProblems,
    problems.at("metadata"),
  );
}

export function kindProblems(kind: string): readonly string[] {
  const found = dns1035LabelProblems(kind.toLowerCase());
  return found.length === 0 ? [] : [`may have mixed case, but should otherwise match: ${found.join(",")}`];
}

function validateText(value: unknown, problems: Problems, rule: (text: string) => readonly string[]): void {
  if (value === undefined) problems.required();
  else if (typeof value !== "string") problems.invalid(value, "must be a string");
  else problems.invalidAll(value, value === "" ? ["must not be empty"] : rule(value));
}
