// The fast path: scans a query without building strings. Most queries are answered from cached encoded responses, found
// by the hash of the question.
import { fnv32Offset, fnv32Step } from "@keelson/base";
import { queryExtrasMax, nameBytesMax, labelBytesMax } from "./limits.ts";
import { ByteReader } from "./message/byte-reader.ts";
import { ednsOf } from "./message/decode.ts";
import { type Edns, headerFlag, recordType, responseCode } from "./message/record.ts";

export const headerBytes = 12;

export type Query = {
  /** Header bits as sent. */
  readonly flags: number;
  /** Where the name of the question ends. */
  readonly nameEnd: number;
  readonly type: number;
  readonly class: number;
  /** Case-insensitive hash of the question. */
  readonly hash: number;
  readonly edns: Edns | undefined;
};

/** Returns the query, the response code that rejects it, or undefined if no response must be sent. */
export function readQuery(bytes: Uint8Array): Query | number | undefined {
  if (bytes.length < headerBytes) return undefined;
  const flags = word(bytes, 2);
  // Responding to a response could make two servers loop forever.
  if ((flags & headerFlag.response) !== 0) return undefined;
  if ((flags & headerFlag.opcode) !== 0) return responseCode.notImplemented;
  if (word(bytes, 4) !== 1 || word(bytes, 6) !== 0 || word(bytes, 8) !== 0) return responseCode.formatError;
  let hash = fnv32Offset;
  let at = headerBytes;
  for (;;) {
    const size = bytes[at];
    if (size === undefined || size > labelBytesMax || at - headerBytes >= nameBytesMax) return responseCode.formatError;
    hash = fnv32Step(hash, size);
    at++;
    if (size === 0) break;
    for (const end = at + size; at < end; at++) hash = fnv32Step(hash, lowerCase(bytes[at] ?? 0));
  }
  if (at + 4 > bytes.length) return responseCode.formatError;
  const [type, klass, extras] = [word(bytes, at), word(bytes, at + 2), word(bytes, 10)];
  const edns = extras === 0 ? undefined : readExtras(bytes, at + 4, extras);
  if (edns === "malformed") return responseCode.formatError;
  return { flags, nameEnd: at, type, class: klass, hash: fnv32Step(hash, type) >>> 0, edns };
}

function readExtras(bytes: Uint8Array, start: number, count: number): Edns | undefined | "malformed" {
  if (count > queryExtrasMax) return "malformed";
  const reader = new ByteReader(bytes, start);
  let edns: Edns | undefined;
  for (let left = count; left > 0; left--) {
    reader.name();
    const [type, klass, ttl] = [reader.u16(), reader.u16(), reader.u32()];
    reader.skip(reader.u16());
    if (type !== recordType.OPT) continue;
    if (edns !== undefined) return "malformed"; // RFC 6891 6.1.1: one at most
    edns = ednsOf(klass, ttl);
  }
  return reader.failed ? "malformed" : edns;
}

export function word(bytes: Uint8Array, at: number): number {
  return ((bytes[at] as number) << 8) | (bytes[at + 1] as number);
}

function lowerCase(byte: number): number {
  return byte >= 0x41 && byte <= 0x5a ? byte | 0x20 : byte;
}

/**
 * Compares two question names, ignoring case. Label lengths are below every letter's code, so they need no special
 * handling.
 */
export function isSameName(a: Uint8Array, b: Uint8Array, nameEnd: number): boolean {
  for (let at = headerBytes; at < nameEnd; at++)
    if (lowerCase(a[at] as number) !== lowerCase(b[at] ?? 0xff)) return false;
  return true;
}
