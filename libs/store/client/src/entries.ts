// Keys and values as callers give and get them, text or bytes, and their form on the wire.
import { AppError, prefixEnd, strictText, text, utf8 } from "@keelson/base";
import type { mvccpb } from "@keelson/wire";
import type { CallOptions } from "./connection.ts";

/** A key or value. A string is stored as UTF-8, which cannot hold a lone surrogate. */
export type Data = string | Uint8Array;

export type Encoding = "utf8" | "bytes";
export type Decoded<E extends Encoding> = E extends "bytes" ? Uint8Array : string;

export type ReadOptions<E extends Encoding = "utf8"> = CallOptions & {
  /** `bytes` returns keys and values exactly. The default, `utf8`, returns strings, and throws `store.not-text` for other bytes. */
  readonly encoding?: E;
};

export type Entry<T extends Data = string> = {
  readonly key: T;
  readonly value: T;
  /** The key's mod revision, which `swap` compares. */
  readonly revision: number;
};

/** The keys from `key` up to but excluding `rangeEnd`, or only `key` if `rangeEnd` is empty. */
export type KeyRange = { readonly key: Uint8Array; readonly rangeEnd: Uint8Array };

/** Bytes are copied, because the caller may reuse its buffer before the request is sent or repeated. */
export function toBytes(data: Data): Uint8Array {
  if (typeof data === "string") {
    if (data.isWellFormed()) return utf8(data);
    throw new TypeError("a key or value has a lone surrogate, which has no encoding in UTF-8: pass a Uint8Array");
  }
  if (!ArrayBuffer.isView(data))
    throw new TypeError(`a key or value must be a string or a Uint8Array, not ${typeof data}`);
  return new Uint8Array(data.buffer, data.byteOffset, data.byteLength).slice();
}

export function keysWithPrefix(prefix: Data): KeyRange {
  const key = toBytes(prefix);
  // An empty prefix is everything: from the first key on, without an end.
  return key.length === 0 ? { key: new Uint8Array(1), rangeEnd: new Uint8Array(1) } : { key, rangeEnd: prefixEnd(key) };
}

/** Returns the conversion of stored key-values to entries. Call it before the request, which a wrong encoding prevents. */
export function entryDecoder<E extends Encoding>(
  encoding: E | undefined,
): (stored: mvccpb.KeyValue) => Entry<Decoded<E>> {
  if (![undefined, "utf8", "bytes"].includes(encoding))
    throw new TypeError(`encoding must be "utf8" or "bytes", not "${encoding}"`);
  // Bytes are copied, so that an entry does not keep the whole response in memory.
  const decode = (stored: mvccpb.KeyValue, part: "key" | "value") =>
    (encoding === "bytes" ? new Uint8Array(stored[part]) : storedText(stored, part)) as Decoded<E>;
  return (stored) => ({ key: decode(stored, "key"), value: decode(stored, "value"), revision: stored.modRevision });
}

/** With U+FFFD in place of other bytes, a caller that writes the text back would change it, or write to another key. */
function storedText(stored: mvccpb.KeyValue, part: "key" | "value"): string {
  const decoded = strictText(stored[part]);
  if (decoded !== undefined) return decoded;
  const what = `${part === "key" ? "the key" : "the value of"} ${JSON.stringify(text(stored.key))}`;
  throw new AppError("store.not-text", `${what} is not UTF-8: read it with { encoding: "bytes" }`);
}
