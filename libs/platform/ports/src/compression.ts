// Compression of blocks that are small enough to be handled in one step.

export interface Compression {
  compress(bytes: Uint8Array): Uint8Array;
  /** Undefined unless `bytes` decompress to exactly `length` bytes. */
  decompress(bytes: Uint8Array, length: number): Uint8Array | undefined;
}
