// Keys with which a client controls how long the store keeps its history. They are ordinary replicated keys. No API
// resource can be stored below them, because resource names are lower-case.

/**
 * Automatic compaction by age stops at the lowest revision that a key below this prefix holds. A store with an archive
 * keeps the history from there on in the archive instead. The value is a JSON object with the field `revision`. Unless
 * it also has `"keepsSecrets": true`, the values of secrets expire from that history as usual.
 */
export const holdsPrefix = "/registry/history.keelson.io/Holds/";

/**
 * Writing `erasuresPrefix + KEY` makes every member overwrite the values that KEY had before its current one. They are
 * replaced with the written value, padded with spaces to their length. A KEY that ends in `/` stands for all keys below it.
 */
export const erasuresPrefix = "/registry/history.keelson.io/Erasures/";

/** Where the API server stores Secrets. By default, their earlier values expire from the history. */
export const secretsPrefix = "/registry/secrets/";

/** What `resourceOfKey` returns for an erasure. */
export const erasuresResource = "history.keelson.io/Erasures";

const space = 0x20;
const slash = 0x2f;
const openingBrace = 0x7b;

/** Whether the KEY of an erasure stands for all keys below it. */
export function erasesPrefix(key: Uint8Array): boolean {
  return key.at(-1) === slash;
}

/** What an erasure leaves of a value of that length. A replacement that does not fit is left out. */
export function erasedValue(length: number, replacement: Uint8Array): Uint8Array {
  const value = new Uint8Array(length).fill(space);
  if (replacement.length <= length) value.set(replacement);
  return value;
}

/** Whether an erasure has left this of an API object. No stored object ends in a space, and no ciphertext begins like this. */
export function isErasedValue(value: Uint8Array): boolean {
  return value[value.length - 1] === space && (value[0] === openingBrace || value[0] === space);
}

/** The revision in the value of a hold; undefined if the value is malformed. */
export function heldRevision(value: string): number | undefined {
  const digits = /"revision":\s*(\d{1,15})\b/.exec(value)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** Whether the value of a hold asks to keep the values of secrets too. */
export function holdsSecrets(value: string): boolean {
  return /"keepsSecrets":\s*true\b/.test(value);
}
