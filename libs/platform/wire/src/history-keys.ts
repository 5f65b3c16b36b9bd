// Keys with which a client controls how long the store keeps its history. They are ordinary replicated keys. No API
// resource can be stored below them, because resource names are lower-case.

/**
 * Automatic compaction by age stops at the lowest revision that a key below this prefix holds. A store with an archive
 * keeps the history from there on in the archive instead. The value is a JSON object with the field `revision`.
 */
export const holdsPrefix = "/registry/history.keelson.io/Holds/";

/**
 * Writing `erasuresPrefix + KEY` makes every member overwrite the values that KEY had before its current one. They are
 * replaced with the written value, padded with spaces to their length.
 */
export const erasuresPrefix = "/registry/history.keelson.io/Erasures/";

/** What an erasure leaves of a value of that length. A replacement that does not fit is left out. */
export function erasedValue(length: number, replacement: Uint8Array): Uint8Array {
  const value = new Uint8Array(length).fill(0x20);
  if (replacement.length <= length) value.set(replacement);
  return value;
}

/** The revision in the value of a hold; undefined if the value is malformed. */
export function heldRevision(value: string): number | undefined {
  const digits = /"revision":\s*(\d{1,15})\b/.exec(value)?.[1];
  return digits === undefined ? undefined : Number(digits);
}
