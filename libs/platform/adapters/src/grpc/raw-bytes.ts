// Zero-copy conversions between Node's Buffer and a plain Uint8Array. Only plain arrays may leave the adapters, because
// `slice` returns a view on a Buffer but a copy on a Uint8Array.

export function asBuffer(bytes: Uint8Array): Buffer {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
}

export function asBytes(buffer: Buffer): Uint8Array {
  return new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.length);
}
