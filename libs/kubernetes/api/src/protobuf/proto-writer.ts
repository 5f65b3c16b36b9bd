// Writes protobuf fields by number, for messages without a generated codec.
import { ByteWriter } from "@keelson/wire";
import { int64Max } from "../object/int64.ts";

/** Writes tagged fields in call order. */
export class ProtoWriter {
  readonly #out = new ByteWriter();

  finish(): Uint8Array {
    return this.#out.finish();
  }

  int(number: number, value: number | bigint): void {
    this.#out.uint32(number * 8);
    if (typeof value === "bigint") this.#out.bigint64(value);
    else if (Number.isSafeInteger(value)) this.#out.int64(value);
    else this.#out.bigint64(value >= 2 ** 63 ? int64Max : BigInt(value));
  }

  double(number: number, value: number): void {
    this.#out.uint32(number * 8 + 1);
    this.#out.double(value);
  }

  text(number: number, value: string): void {
    this.#out.uint32(number * 8 + 2);
    this.#out.string(value);
  }

  /** Begins a message inside this one; give the result to `close` when its fields are written. */
  open(number: number): number {
    this.#out.uint32(number * 8 + 2);
    return this.#out.open();
  }

  /** The tag and length of a field whose content the caller sends separately. */
  head(number: number, length: number): void {
    this.#out.uint32(number * 8 + 2);
    this.#out.int64(length);
  }

  close(opened: number): void {
    this.#out.close(opened);
  }

  bytes(number: number, value: Uint8Array): void {
    this.#out.uint32(number * 8 + 2);
    this.#out.bytes(value);
  }
}
