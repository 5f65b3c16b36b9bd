// Strips metadata.managedFields from an object's JSON before parsing. No controller reads field ownership, and it
// accounts for half of a cached pod's cost in memory, parsing and garbage collection.
import type { ObjectLike } from "@keelson/api";

/** The prefix with which API servers serialize an object, alone or inside a watch event. */
const head = /^(?:\{"type":"[A-Z]*","object":)?\{"kind":"[^"\\]*","apiVersion":"[^"\\]*","metadata":\{/;
const managedFieldsKey = '"managedFields":[';

const quote = 0x22;
const backslash = 0x5c;
const comma = 0x2c;

/** Returns the text unchanged if it has no managedFields or an unexpected prefix. */
export function withoutOwners(json: string): string {
  const begin = head.exec(json)?.[0].length;
  if (begin === undefined) return json;
  const from = findManagedFields(json, begin);
  if (from === undefined) return json;
  const to = endOfValue(json, from + managedFieldsKey.length - 1);
  // Also remove one adjacent comma.
  if (json.charCodeAt(to) === comma) return json.slice(0, from) + json.slice(to + 1);
  return json.slice(0, json.charCodeAt(from - 1) === comma ? from - 1 : from) + json.slice(to);
}

/**
 * Strips them from every item of a list of pods. The text is only searched, because a pod has no other list of that name, and no
 * map whose values are lists. Any other kind might.
 */
export function podsWithoutOwners(json: string): string {
  const kept: string[] = [];
  let at = 0;
  // A quote after a comma that is followed by this name opens a key: within a string, it would follow a backslash.
  const key = `,${managedFieldsKey}`;
  for (let from = json.indexOf(key); from >= 0; from = json.indexOf(key, at)) {
    kept.push(json.slice(at, from));
    at = endOfValue(json, from + key.length - 1);
  }
  kept.push(json.slice(at));
  return kept.join("");
}

/** Removes managedFields from a parsed object. */
export function dropManagedFields<T extends ObjectLike>(object: T): T {
  const { managedFields, ...metadata } = (object.metadata ?? {}) as { readonly managedFields?: unknown };
  return managedFields === undefined ? object : { ...object, metadata };
}

/** Offset of the managedFields key among the fields that start at `begin`. */
function findManagedFields(json: string, begin: number): number | undefined {
  for (let at = begin; at < json.length;) {
    if (json.startsWith(managedFieldsKey, at)) return at;
    if (json.charCodeAt(at) !== quote) return undefined; // the end of the metadata
    at = endOfValue(json, endOfString(json, at) + 1);
    if (json.charCodeAt(at) === comma) at++;
  }
  return undefined;
}

/** Offset just past the value that starts at `from`. */
function endOfValue(json: string, from: number): number {
  let depth = 0;
  for (let at = from; at < json.length; at++) {
    const code = json.charCodeAt(at);
    if (code === quote) at = endOfString(json, at) - 1;
    else if (code === 0x7b || code === 0x5b) depth++;
    else if (code === 0x7d || code === 0x5d) {
      if (depth === 0) return at; // end of the enclosing object or array
      depth--;
      if (depth === 0) return at + 1;
      continue;
    } else if (code === comma && depth === 0) return at;
    if (depth === 0 && code === quote) return at + 1;
  }
  return json.length;
}

/** Offset just past the string that starts at `from`. */
function endOfString(json: string, from: number): number {
  for (let at = json.indexOf('"', from + 1); at >= 0; at = json.indexOf('"', at + 1)) {
    let before = at - 1;
    while (json.charCodeAt(before) === backslash) before--;
    if ((at - before) % 2 === 1) return at + 1;
  }
  return json.length;
}
