// Encodes a message whose bulk is one field of bytes without copying those. Protobuf allows fields in any order.
import { concatBytes } from "@keelson/base";
import { ByteWriter } from "./byte-writer.ts";

const lengthDelimited = 2;

/** The encoding in two parts. `others` is the message without that field. */
export function withLastField(
  others: Uint8Array,
  field: { readonly number: number; readonly bytes: Uint8Array },
): readonly [front: Uint8Array, tail: Uint8Array] {
  const head = new ByteWriter();
  head.uint32((field.number << 3) | lengthDelimited);
  head.uint32(field.bytes.length);
  return [concatBytes([others, head.finish()]), field.bytes];
}
