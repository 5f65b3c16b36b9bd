// bbolt writes its integers little-endian.

export function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

/** Inexact above 2^53, which no valid file reaches. */
export function readU64(view: DataView, at: number): number {
  return Number(view.getBigUint64(at, true));
}

export function writeU64(view: DataView, at: number, value: number): void {
  view.setBigUint64(at, BigInt(value), true);
}
