// Rules that ConfigMaps and Secrets share.
import { jsonEqual } from "../../object/json.ts";
import type { Problems } from "../../validation/problems.ts";

export const dataBytesMax = 1024 * 1024;

export function base64Length(text: string): number {
  return Math.floor((text.length * 3) / 4) - (text.endsWith("==") ? 2 : text.endsWith("=") ? 1 : 0);
}

export function validateImmutable<T extends { readonly immutable?: boolean | undefined }>(
  object: T,
  old: T,
  fields: readonly (keyof T & string)[],
  problems: Problems,
): void {
  if (old.immutable !== true) return;
  if (object.immutable !== true) problems.at("immutable").forbidden("field is immutable when `immutable` is set");
  for (const field of fields)
    if (!jsonEqual(object[field] ?? {}, old[field] ?? {}))
      problems.at(field).forbidden("field is immutable when `immutable` is set");
}
