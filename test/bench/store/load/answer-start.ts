// Decodes only the start of a response, which is all that the load generator needs: the header's revision, and whether
// a transaction succeeded.
import { readVarint } from "@keelson/base";

export interface AnswerStart {
  readonly revision: number;
  /** Of a TxnResponse; false for other answers. */
  readonly succeeded: boolean;
}

/** Length of gRPC's prefix, of the longest header, and of the field behind it. */
export const answerStartBytes = 64;

const headerTag = 0x0a;
const revisionTag = 0x18;
const succeededTag = 0x10;
const prefixBytes = 5;

export function readAnswerStart(bytes: Uint8Array): AnswerStart {
  const varint = { value: 0, next: 0 };
  if (bytes[prefixBytes] !== headerTag) throw new Error("an answer without a header");
  readVarint(bytes, prefixBytes + 1, varint);
  const end = varint.next + varint.value;
  let revision = 0;
  for (let at = varint.next; at < end; at = varint.next) {
    const tag = bytes[at];
    readVarint(bytes, at + 1, varint);
    if (tag === revisionTag) revision = varint.value;
  }
  return { revision, succeeded: bytes[end] === succeededTag && bytes[end + 1] === 1 };
}
