// Encodes a RangeResponse from stored key-values in one exact allocation, so a large range costs a single copy. The
// bytes equal those of the generated encoder.
import { allocateBytes, emptyBytes, lengthOfVarint, putVarint } from "@keelson/base";
import type { RangeAnswer } from "@keelson/etcd";
import { wholeLengthOf } from "@keelson/mvcc";
import { etcdserverpb } from "@keelson/wire";

/** The tags of RangeResponse.kvs, DeleteRangeResponse.prev_kvs and PutResponse.prev_kv. */
const tags = { kvs: 0x12, prevKvs: 0x1a, prevKv: 0x12 } as const;
/** The field of a response that holds key-values. */
type KvsField = keyof typeof tags;
/** The tag of the only field of a RangeStreamResponse. */
const tagRangeResponse = 0x0a;

/** Encoded key-values, or references with the function that resolves them. */
type KeyValues = Pick<RangeAnswer, "kvs" | "writeWhole">;

export type RangeAnswerParts = KeyValues & {
  /** Encoded header. */
  readonly header: Uint8Array;
  readonly more: boolean;
  readonly count: number;
};

export function encodeRangeResponse(parts: RangeAnswerParts): Uint8Array {
  const { header, more, count } = parts;
  const { RangeResponse } = etcdserverpb;
  return around(RangeResponse.encode({ header }), parts, RangeResponse.encode({ more, count }));
}

/** One message of a streamed range. `last` holds the fields that only the final message has. */
export function encodeRangeStreamResponse(
  kvs: readonly Uint8Array[],
  last: Omit<RangeAnswerParts, keyof KeyValues> | undefined,
): Uint8Array {
  const { RangeResponse } = etcdserverpb;
  const front = last === undefined ? emptyBytes : RangeResponse.encode({ header: last.header });
  const back = last === undefined ? emptyBytes : RangeResponse.encode({ more: last.more, count: last.count });
  const bytes = front.length + kvsBytes({ kvs }) + back.length;
  const head = new Uint8Array(1 + lengthOfVarint(bytes) + front.length);
  head[0] = tagRangeResponse;
  head.set(front, putVarint(head, 1, bytes));
  return around(head, { kvs }, back);
}

/** The key-values of one slice, encoded as fields of a response. */
export function encodeKvs(slice: KeyValues, field: KvsField = "kvs"): Uint8Array {
  return around(emptyBytes, { ...slice, field }, emptyBytes);
}

/** The length of `encodeKvs(slice)`. */
export function kvsBytes({ kvs, writeWhole }: KeyValues): number {
  let size = 0;
  for (const kv of kvs) size += fieldBytes(writeWhole === undefined ? kv.length : wholeLengthOf(kv));
  return size;
}

function fieldBytes(length: number): number {
  return 1 + lengthOfVarint(length) + length;
}

/** Encodes the key-values between a prefix and a suffix. */
function around(front: Uint8Array, slice: KeyValues & { readonly field?: KvsField }, back: Uint8Array): Uint8Array {
  const { kvs, writeWhole } = slice;
  const tag = tags[slice.field ?? "kvs"];
  const lengths = kvs.map((kv) => (writeWhole === undefined ? kv.length : wholeLengthOf(kv)));
  const out = allocateBytes(lengths.reduce((sum, length) => sum + fieldBytes(length), front.length + back.length));
  out.set(front);
  let at = front.length;
  for (let i = 0; i < kvs.length; i++) {
    const kv = kvs[i] as Uint8Array;
    const length = lengths[i] as number;
    out[at] = tag;
    at = putVarint(out, at + 1, length);
    if (writeWhole === undefined) out.set(kv, at);
    else writeWhole(kv, out, at);
    at += length;
  }
  out.set(back, at);
  return out;
}
