// Patterns of schemas: Go's regular expressions, in linear time, each compiled once.
import { RE2JS } from "re2js";
import type { Schema } from "../schema/schema.ts";

const compiled = new WeakMap<Schema, RE2JS | undefined>();

/** True when the text contains a match; a pattern that cannot be read matches nothing. */
export function matchesPattern(text: string, schema: Schema): boolean {
  if (!compiled.has(schema)) compiled.set(schema, compile(schema.pattern ?? ""));
  return compiled.get(schema)?.matcher(text).find() === true;
}

/** Undefined if the pattern is invalid. */
export function compile(pattern: string): RE2JS | undefined {
  try {
    return RE2JS.compile(pattern);
  } catch {
    return undefined; // validation rejects such a CRD; in one that is already stored, the pattern matches nothing
  }
}
