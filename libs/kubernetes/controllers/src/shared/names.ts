// Generated names, using upstream's alphabet without vowels and look-alikes. The plan generates the name rather than
// the server, so a create that is retried after a lost response fails with AlreadyExists instead of making a duplicate.
import type { Prng } from "@keelson/base";
import { fnv32, utf8 } from "@keelson/base";

const alphabet = "bcdfghjklmnpqrstvwxz2456789";
const generatedNameMax = 63;
const suffixLength = 5;
export const generatedPrefixMax = generatedNameMax - suffixLength;
export const objectNameMax = 253;

/** `base` plus five random letters; the base is cut so that the whole is a DNS label. */
export function generatedName(base: string, prng: Prng): string {
  let suffix = "";
  for (let i = 0; i < suffixLength; i++) suffix += alphabet.charAt(prng.below(alphabet.length));
  return base.slice(0, generatedPrefixMax) + suffix;
}

/** `base-suffix`, with the base cut so that the whole has at most `lengthMax` characters. */
export function suffixedName(base: string, suffix: string, lengthMax: number): string {
  return `${base.slice(0, lengthMax - suffix.length - 1)}-${suffix}`;
}

/** Maps each character of `text` into the safe alphabet. */
function safeEncode(text: string): string {
  let out = "";
  for (const byte of utf8(text)) out += alphabet.charAt(byte % alphabet.length);
  return out;
}

/** The value of the pod-template-hash label: the same for equal templates, whatever the order of their fields. */
export function templateHash(template: unknown, collisionCount: number | undefined): string {
  const text = stableJson(template) + (collisionCount === undefined ? "" : `#${collisionCount}`);
  return safeEncode(String(fnv32(utf8(text))));
}

/** JSON with sorted fields; null and absent are the same. */
export function stableJson(value: unknown): string {
  if (Array.isArray(value)) return `[${value.map(stableJson).join(",")}]`;
  if (typeof value !== "object" || value === null) return JSON.stringify(value ?? null);
  const fields = Object.entries(value)
    .filter(([, inner]) => inner !== undefined && inner !== null)
    .sort(([a], [b]) => (a < b ? -1 : 1));
  return `{${fields.map(([name, inner]) => `${JSON.stringify(name)}:${stableJson(inner)}`).join(",")}}`;
}

/** Compares JSON values, ignoring field order and treating null as absent. */
export function sameJson(a: unknown, b: unknown): boolean {
  if ((a ?? null) === (b ?? null)) return true;
  if (typeof a !== "object" || typeof b !== "object" || a === null || b === null) return false;
  if (Array.isArray(a) || Array.isArray(b))
    return Array.isArray(a) && Array.isArray(b) && a.length === b.length && a.every((one, at) => sameJson(one, b[at]));
  const field = (of: object, name: string): unknown => (Object.hasOwn(of, name) ? Reflect.get(of, name) : undefined);
  return (
    Object.keys(a).every((name) => sameJson(field(a, name), field(b, name))) &&
    Object.keys(b).every((name) => Object.hasOwn(a, name) || sameJson(undefined, field(b, name)))
  );
}
