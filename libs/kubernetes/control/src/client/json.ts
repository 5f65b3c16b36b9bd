// JSON to and from the API server. Controllers compute with doubles, which round an int64 beyond 2^53. So that copying or
// updating an object does not change such a field, the exact text of each is remembered and written back in its place.

/** JSON source text access (ES2026), which TypeScript's library does not declare yet. */
const exactJson = JSON as unknown as {
  readonly rawJSON?: (text: string) => unknown;
  parse(
    text: string,
    revive: (key: string, value: unknown, context?: { readonly source?: string }) => unknown,
  ): unknown;
};

/** May also match inside a string, which only costs time. */
const longNumber = /[:,[-]\d{16}/;

/** Beyond this the least recently seen is forgotten, and is written rounded. */
const literalsMax = 4_096;
const literals = new Map<number, string>();

export function parseApiJson(text: string): unknown {
  if (!longNumber.test(text)) return JSON.parse(text);
  return exactJson.parse(text, (_key, value, { source } = {}) => {
    if (typeof value === "number" && Math.abs(value) > Number.MAX_SAFE_INTEGER && source !== undefined)
      remember(value, source);
    return value;
  });
}

export function formatApiJson(value: unknown): string {
  const { rawJSON } = exactJson;
  if (literals.size === 0 || rawJSON === undefined) return JSON.stringify(value);
  return JSON.stringify(value, (_key, inner: unknown) => {
    const literal = typeof inner === "number" ? literals.get(inner) : undefined;
    return literal === undefined ? inner : rawJSON(literal);
  });
}

function remember(rounded: number, literal: string): void {
  literals.delete(rounded);
  literals.set(rounded, literal);
  const [oldest] = literals.keys();
  if (literals.size > literalsMax && oldest !== undefined) literals.delete(oldest);
}
