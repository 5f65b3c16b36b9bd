// FNV-1a, a fast hash that does not resist deliberate collisions. Its results are stored and appear in names, so they
// must never change.

/** The 32-bit hash of nothing. */
export const fnv32Offset = 0x811c9dc5;

/** Adds one value to a 32-bit hash, for callers that hash while they parse. The result is signed. */
export function fnv32Step(hash: number, value: number): number {
  return Math.imul(hash ^ value, 0x01000193);
}

/** Unsigned, and the same as Go's `fnv.New32a`. */
export function fnv32(bytes: Uint8Array, seed = fnv32Offset): number {
  let hash = seed;
  for (const byte of bytes) hash = fnv32Step(hash, byte);
  return hash >>> 0;
}

/** Hashes UTF-16 code units, which saves encoding the text. For ASCII it equals `fnv32`. */
export function fnv32Text(text: string, seed = fnv32Offset): number {
  let hash = seed;
  for (let i = 0; i < text.length; i++) hash = fnv32Step(hash, text.charCodeAt(i));
  return hash >>> 0;
}

/** The same as Go's `fnv.New64a`. */
export function fnv64(bytes: Uint8Array): bigint {
  let hash = 0xcbf29ce484222325n;
  for (const byte of bytes) hash = BigInt.asUintN(64, (hash ^ BigInt(byte)) * 0x100000001b3n);
  return hash;
}
