// Reads untrusted bytes. Anything missing or malformed sets `failed` and reads as zero, so a parser checks once at the
// end. Compression pointers are followed backwards only, which bounds the loop by the message's length.
import { emptyBytes } from "@keelson/base";
import { labelBytesMax, nameBytesMax } from "../limits.ts";

export class ByteReader {
  readonly bytes: Uint8Array;
  at: number;
  failed = false;

  constructor(bytes: Uint8Array, at = 0) {
    this.bytes = bytes;
    this.at = at;
  }

  u8(): number {
    const byte = this.bytes[this.at++];
    if (byte === undefined) this.failed = true;
    return byte ?? 0;
  }

  u16(): number {
    return (this.u8() << 8) | this.u8();
  }

  u32(): number {
    return this.u16() * 0x1_0000 + this.u16();
  }

  /** A copy of the next `length` bytes. */
  take(length: number): Uint8Array {
    const end = this.at + length;
    if (end > this.bytes.length) {
      this.failed = true;
      return emptyBytes;
    }
    const taken = this.bytes.slice(this.at, end);
    this.at = end;
    return taken;
  }

  skip(length: number): void {
    this.at += length;
    if (this.at > this.bytes.length) this.failed = true;
  }

  /** The labels of a name, joined; the root is empty. */
  name(): string {
    const labels: string[] = [];
    let at = this.at;
    /** Where reading continues: after the first pointer. */
    let next: number | undefined;
    let lowest = at;
    let length = 1;
    for (;;) {
      const size = this.bytes[at];
      if (size === undefined) break;
      if (size === 0) {
        this.at = next ?? at + 1;
        return labels.join(".");
      }
      if (size >= 0xc0) {
        const target = ((size & 0x3f) << 8) | (this.bytes[at + 1] ?? 0xff);
        if (at + 1 >= this.bytes.length || target >= lowest) break;
        next ??= at + 2;
        lowest = at = target;
        continue;
      }
      length += size + 1;
      if (size > labelBytesMax || length > nameBytesMax || at + size >= this.bytes.length) break;
      labels.push(labelText(this.bytes, at + 1, size));
      at += size + 1;
    }
    this.failed = true;
    return "";
  }
}

function labelText(bytes: Uint8Array, start: number, length: number): string {
  let text = "";
  for (let at = start; at < start + length; at++) {
    const byte = bytes[at] as number;
    const isPlain = byte > 0x20 && byte < 0x7f && byte !== 0x2e && byte !== 0x5c;
    text += isPlain ? String.fromCharCode(byte) : `\\${String(byte).padStart(3, "0")}`;
  }
  return text;
}

/** Labels of a name, lower-case, as zones compare them. */
export function labelsOf(name: string): readonly string[] {
  return name === "" ? [] : name.toLowerCase().split(".");
}
