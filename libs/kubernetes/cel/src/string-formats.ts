// The OpenAPI string formats that both expressions and schema validation have to understand.
import { parseSchemaDuration, parseTimestamp, type Timestamp } from "./runtime/time.ts";

export function isUuid(text: string): boolean {
  return /^[\da-f]{8}(?:-?[\da-f]{4}){3}-?[\da-f]{12}$/i.test(text);
}

export function isBase64(text: string): boolean {
  return text.length % 4 === 0 && /^[A-Za-z\d+/]+={0,2}$/.test(text);
}

export function isDate(text: string): boolean {
  return parseTimestamp(`${text}T00:00:00Z`) !== undefined;
}

/** RFC 3339 in either case. The offset is not checked for range. */
export function isDateTime(text: string): boolean {
  const [, date] = /^([\d-]{10})t(?:[01]\d|2[0-3]):[0-5]\d:[0-5]\d(?:.\d+)?(?:z|[+-]\d\d:\d\d)$/i.exec(text) ?? [];
  return date !== undefined && isDate(date);
}

export function isDuration(text: string): boolean {
  return parseSchemaDuration(text) !== undefined;
}

/** A date, or a date and time with or without an offset. */
export function parseSchemaTime(text: string): Timestamp | undefined {
  return parseTimestamp(text) ?? parseTimestamp(`${text}Z`) ?? parseTimestamp(`${text}T00:00:00Z`);
}
