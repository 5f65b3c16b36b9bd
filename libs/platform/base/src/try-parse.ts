// Parsers for text that may be malformed, where the caller has no use for the parser's message. It could quote a secret.

export function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

/** Undefined if the text is not JSON. */
export function tryParseJson(text: string | undefined): unknown {
  try {
    return JSON.parse(text ?? "");
  } catch {
    return undefined; // JSON.parse throws only SyntaxError
  }
}

/** The fields of a JSON object. Any other text has none. */
export function jsonFields(text: string | undefined): Readonly<Record<string, unknown>> {
  const value = tryParseJson(text);
  return isRecord(value) ? value : {};
}

/** Undefined if the text has a malformed percent-escape. */
export function tryDecodePercent(text: string): string | undefined {
  if (!text.includes("%")) return text;
  try {
    return decodeURIComponent(text);
  } catch {
    return undefined; // decodeURIComponent throws only URIError
  }
}
