// Replaces what differs between any two runs: UIDs, digests, times, allocated addresses and generated names.

/** The alphabet of generated name suffixes and template hashes. */
const generated = "[bcdfghjklmnpqrstvwxz2456789]";

const masks: readonly (readonly [RegExp, string])[] = [
  [/\b[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}\b/g, "<uid>"],
  [/\b[0-9a-f]{64}\b/g, "<id>"],
  [/\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?(Z|[+-]\d\d:\d\d)/g, "<time>"],
  [/\b10\.244\.\d+\.\d+\b/g, "<pod-ip>"],
  // The addresses of the API server and of DNS are fixed.
  [/\b10\.96\.(?!0\.10?\b)\d+\.\d+\b/g, "<cluster-ip>"],
  [/\b172\.30\.0\.1[12]\b/g, "<node-ip>"],
  [/\bfd00:10:244:\d+::[0-9a-f]+\b/g, "<pod-ipv6>"],
  [/\bfd00:10:96::(?![1a]\b)[0-9a-f]+\b/g, "<cluster-ipv6>"],
  [/\bfd00:172:30::1[12]\b/g, "<node-ipv6>"],
  [new RegExp(`(?<=[a-z0-9])-${generated}{6,10}\\b`, "g"), "-<hash>"],
  [new RegExp(`(?<=[a-z0-9>])-(?!https\\b)${generated}{5}\\b`, "g"), "-<random>"],
];

/** The value as JSON would carry it, masked and with sorted keys. `undefined` becomes null. */
export function masked(value: unknown): unknown {
  if (typeof value === "string") return maskedText(value);
  if (Array.isArray(value)) return value.map(masked);
  if (typeof value !== "object" || value === null) return value ?? null;
  const present = Object.entries(value).filter(([, inner]) => inner !== undefined);
  const entries = present.map(([key, inner]) => [maskedText(key), masked(inner)] as const);
  const result = Object.fromEntries(entries.toSorted(([a], [b]) => (a < b ? -1 : 1)));
  if (Object.keys(result).length < entries.length) throw new Error("two keys are equal once masked: observe a list");
  return result;
}

function maskedText(text: string): string {
  return masks.reduce((result, [pattern, mask]) => result.replace(pattern, mask), text);
}
