// Prepares stored objects for people: removes bookkeeping fields, and hides the values of Secrets.
import { fieldAt, type JsonObject, lastAppliedAnnotation, objectAt } from "@keelson/api";
import { isResource, type ResourceRef } from "@keelson/findings/object-ref";
import { withField, withoutFields } from "./json.ts";
import { unrecordedValuesAnnotation } from "./recording/unrecorded-values.ts";
import { hidePrivateKeys } from "./redaction/private-keys.ts";
import { copiesOfValues, type MetadataField, noPast, type SecretPast } from "./secret-copies.ts";

/** An object before and after a change; undefined where it did not exist. */
export type Versions = { readonly before: JsonObject | undefined; readonly after: JsonObject | undefined };

const lastApplied = ["metadata", "annotations", lastAppliedAnnotation];

const bookkeeping = [
  ["metadata", "managedFields"],
  ["metadata", "resourceVersion"],
  ["metadata", "generation"],
  ["status", "observedGeneration"],
  lastApplied,
  ["metadata", "annotations", unrecordedValuesAnnotation],
];

/** Without the fields that every write touches, or that repeat other fields. */
export function withoutBookkeeping(object: JsonObject, { hasStatus }: { readonly hasStatus: boolean }): JsonObject {
  const rest = withoutFields(object, hasStatus ? bookkeeping : [...bookkeeping, ["status"]]);
  const isEmpty = Object.keys(objectAt(rest, "metadata", "annotations")).length === 0;
  return isEmpty ? withField(rest, ["metadata", "annotations"], undefined) : rest;
}

export function isSecret(ref: ResourceRef): boolean {
  return isResource(ref, "secrets");
}

/** Hides a Secret's values, and the private keys in an object of any other kind. */
export function hideSensitive(ref: ResourceRef, { before, after }: Versions): Versions {
  if (isSecret(ref)) return hideSecretValues({ before, after });
  return { before: before && hidePrivateKeys(before), after: after && hidePrivateKeys(after) };
}

/**
 * Replaces each value with a placeholder, and likewise each label and annotation that may repeat one. The two
 * placeholders of a field differ if its values do.
 */
export function hideSecretValues({ before, after }: Versions, past: SecretPast = noPast): Versions {
  const others = { ...past, versions: [before, after, ...past.versions] };
  const hide = (secret: JsonObject, placeholder: (path: readonly string[]) => string): JsonObject =>
    copiesIn(secret, others).reduce(
      (hidden, path) => withField(hidden, path, placeholder(path)),
      withValues(secret, (key) => placeholder(["data", key])),
    );
  const isChanged = (path: readonly string[]): boolean => {
    const old = fieldAt(before, ...path);
    return old !== undefined && old !== fieldAt(after, ...path);
  };
  return {
    before: before && hide(before, () => "(hidden)"),
    after: after && hide(after, (path) => (isChanged(path) ? "(hidden, changed)" : "(hidden)")),
  };
}

/** Replaces a Secret's values, and removes the annotations and labels that may repeat them or those of `others`. */
export function mapSecretValues(
  secret: JsonObject,
  replacement: (key: string) => string,
  others: readonly (JsonObject | undefined)[] = [],
): JsonObject {
  return withValues(withoutCopies(secret, { versions: others, isComplete: true }), replacement);
}

/** A Secret without the annotations and labels that may repeat a value. */
export function withoutCopies(secret: JsonObject, others: SecretPast): JsonObject {
  return withoutFields(secret, copiesIn(secret, others));
}

function copiesIn(secret: JsonObject, others: SecretPast): readonly MetadataField[] {
  return copiesOfValues(secret, others).filter(([, , name]) => name !== unrecordedValuesAnnotation);
}

function withValues(secret: JsonObject, replacement: (key: string) => string): JsonObject {
  const keys = Object.keys(objectAt(secret, "data"));
  return withField(
    withoutFields(secret, [["stringData"]]),
    ["data"],
    keys.length === 0 ? undefined : Object.fromEntries(keys.map((key) => [key, replacement(key)])),
  );
}
