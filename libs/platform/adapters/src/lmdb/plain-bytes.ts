// Encoders for keys and values as plain byte arrays. lmdb-js reads into one reused buffer and by default allocates two
// Buffers per row of a range, which costs more than finding the row. These encoders copy into shared slabs instead.
import { allocateBytes, emptyBytes } from "@keelson/base";

/** Values: written as they are, copied when read. */
export const bytesEncoder = {
  encode: (value: Uint8Array): Uint8Array => value,
  decode: (bytes: Uint8Array): Uint8Array => copy(bytes, 0, bytes.length),
};

/** Keys: as lmdb's own "binary" encoding. */
export const keyEncoder = {
  writeKey: (key: Uint8Array, target: Uint8Array, position: number): number => {
    target.set(key, position);
    return position + key.length;
  },
  readKey: (source: Uint8Array, start: number, end: number): Uint8Array =>
    skipsKeys ? emptyBytes : copy(source, start, end),
};

let skipsKeys = false;

/** The next row of a range, with an empty key. Copying a key costs as much as finding its row. */
export function nextWithoutKey<Row>(rows: Iterator<Row>): IteratorResult<Row> {
  skipsKeys = true;
  try {
    return rows.next();
  } finally {
    skipsKeys = false;
  }
}

/** A plain view of lmdb-js's read buffer, whose `length` property is overridden and whose own `subarray` is slow. */
export function viewOf(bytes: Uint8Array, start = 0, end = bytes.length): Uint8Array {
  return new Uint8Array(bytes.buffer, bytes.byteOffset + start, end - start);
}

/** Up to this length, a loop is faster than a view. */
const shortBytes = 64;

function copy(bytes: Uint8Array, start: number, end: number): Uint8Array {
  const out = allocateBytes(end - start);
  if (end - start > shortBytes) out.set(viewOf(bytes, start, end));
  else for (let i = start; i < end; i++) out[i - start] = bytes[i] as number;
  return out;
}
