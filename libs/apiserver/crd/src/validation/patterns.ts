// Patterns of schemas: Go's regular expressions, in linear time, each compiled once.
import { RE2JS, RE2JSException } from "re2js";
import type { Schema } from "../schema/schema.ts";

const compiled = new WeakMap<Schema, RE2JS | string>();

/** True when the text contains a match. An invalid pattern, which only a stored CRD can have, matches nothing. */
export function matchesPattern(text: string, schema: Schema): boolean {
  const pattern = compiled.get(schema) ?? compile(schema.pattern ?? "");
  compiled.set(schema, pattern);
  return typeof pattern !== "string" && pattern.matcher(text).find();
}

/** Undefined for a valid pattern. */
export function patternProblem(text: string): string | undefined {
  const pattern = compile(text);
  return typeof pattern === "string" ? pattern : undefined;
}

function compile(pattern: string): RE2JS | string {
  try {
    return RE2JS.compile(pattern);
  } catch (error) {
    if (error instanceof RE2JSException) return error.message;
    throw error;
  }
}
