// Cleans the annotation in which kubectl keeps the last applied manifest. It can hold values that the object has lost since.
import { decodeStored, type JsonObject, lastAppliedAnnotation, textAt } from "@keelson/api";
import { utf8 } from "@keelson/base";
import type { ResourceRef } from "@keelson/findings/object-ref";
import { mapTexts, withField } from "../json.ts";
import { plainText, plainTextsOf, valuesOf } from "./values.ts";

const annotationPath = ["metadata", "annotations", lastAppliedAnnotation];

/**
 * The object with those values emptied in its annotation; undefined if there are none. Their keys stay, which is all
 * that the next `kubectl apply` needs.
 */
export function withoutEarlierValues(ref: ResourceRef, object: JsonObject): JsonObject | undefined {
  const applied = decodeStored(utf8(textAt(object, ...annotationPath)));
  if (!applied.ok) return undefined; // not kubectl's: it is listed as a copy if it holds a value
  const current = new Set(plainTextsOf(ref, withField(object, annotationPath, undefined)).map(([, text]) => text));
  const values = new Set(valuesOf(ref, applied.object));
  const isEarlier = (text: string): boolean =>
    text !== "" &&
    !current.has(text) &&
    (values.has(text.trim()) || values.has(text.slice(text.indexOf("=") + 1).trim()));
  const fields = Object.entries(applied.object as JsonObject).map(([field, value]) => ({
    field,
    value,
    cleaned: mapTexts(value, (text) => (isEarlier(plainText(ref, field, text)) ? "" : text)),
  }));
  if (fields.every(({ value, cleaned }) => value === cleaned)) return undefined;
  const manifest = Object.fromEntries(fields.map(({ field, cleaned }) => [field, cleaned]));
  return withField(object, annotationPath, `${JSON.stringify(manifest)}\n`);
}
