// A response that is encoded once and sent many times. Each copy gets the id, letter case and EDNS parameters of its
// query, and is truncated to the size that the client accepts.
import { allocateBytes } from "@keelson/base";
import { messageBytesMax, payloadBytesMax, plainPayloadBytes } from "./limits.ts";
import type { EncodedMessage } from "./message/encode.ts";
import { headerFlag, recordType, responseCode } from "./message/record.ts";
import { headerBytes, type Query, word } from "./query.ts";

const ednsBytes = 11;
/** Header bits that a response copies from its query. */
const echoedFlags = headerFlag.recursionDesired | headerFlag.checkingDisabled;

/** The transport of a query: UDP, where the client limits the response size, or TCP. */
export type Transport = "datagram" | "stream";

/** `answer` has a question as long as the query's, and no EDNS record; `query` is the scanned form of `bytes`. */
export function fitAnswer(answer: EncodedMessage, bytes: Uint8Array, query: Query, transport: Transport): Uint8Array {
  const sizeMax = sizeLimitOf(query, transport) - (query.edns === undefined ? 0 : ednsBytes);
  const { length, counts } = cut(answer, sizeMax);
  const out = allocateBytes(length + (query.edns === undefined ? 0 : ednsBytes));
  out.set(answer.bytes.length === length ? answer.bytes : answer.bytes.subarray(0, length));
  out[0] = bytes[0] as number;
  out[1] = bytes[1] as number;
  for (let at = headerBytes; at < query.nameEnd; at++) out[at] = bytes[at] as number;
  let flags = word(answer.bytes, 2) | (query.flags & echoedFlags);
  if (counts !== undefined) {
    if (counts.isTruncated) flags |= headerFlag.truncated;
    putWord(out, 6, counts.answers);
    putWord(out, 8, counts.authorities);
    putWord(out, 10, 0);
  }
  putWord(out, 2, flags);
  if (query.edns !== undefined) putEdns(out, length, query.edns.isDnssecOk);
  return out;
}

function sizeLimitOf({ edns }: Query, transport: Transport): number {
  if (transport === "stream") return messageBytesMax;
  return edns === undefined
    ? plainPayloadBytes
    : Math.min(payloadBytesMax, Math.max(plainPayloadBytes, edns.payloadBytes));
}

type Cut = {
  readonly length: number;
  readonly counts:
    | { readonly answers: number; readonly authorities: number; readonly isTruncated: boolean }
    | undefined;
};

/**
 * Additional records are optional and are dropped first. As many answers as fit are kept, because some clients never
 * retry over TCP.
 */
function cut({ bytes, answerEnds, authoritiesEnd }: EncodedMessage, sizeMax: number): Cut {
  if (bytes.length <= sizeMax) return { length: bytes.length, counts: undefined };
  const [answers, authorities] = [answerEnds.length - 1, word(bytes, 8)];
  if (authoritiesEnd <= sizeMax)
    return { length: authoritiesEnd, counts: { answers, authorities, isTruncated: false } };
  const fitting = Math.max(
    0,
    answerEnds.findLastIndex((end) => end <= sizeMax),
  );
  return {
    length: answerEnds[fitting] as number,
    counts: { answers: fitting, authorities: 0, isTruncated: true },
  };
}

/** An error response: the code, and the question if it could be read. */
export function refuse(bytes: Uint8Array, code: number, query?: Query): Uint8Array {
  const questionEnd = query === undefined ? headerBytes : query.nameEnd + 4;
  const out = allocateBytes(questionEnd + (query?.edns === undefined ? 0 : ednsBytes));
  if (query !== undefined) out.set(bytes.subarray(0, questionEnd));
  out[0] = bytes[0] as number;
  out[1] = bytes[1] as number;
  const kept = word(bytes, 2) & (headerFlag.opcode | echoedFlags);
  putWord(out, 2, headerFlag.response | kept | (code & headerFlag.code));
  putWord(out, 4, query === undefined ? 0 : 1);
  putWord(out, 10, 0);
  if (query?.edns !== undefined) putEdns(out, questionEnd, query.edns.isDnssecOk, code >> 4);
  return out;
}

/** RFC 6891 6.1.3: the upper bits of the response code are in the EDNS record. */
function putEdns(out: Uint8Array, at: number, isDnssecOk: boolean, codeAbove: number = responseCode.noError): void {
  out[at] = 0;
  putWord(out, at + 1, recordType.OPT);
  putWord(out, at + 3, payloadBytesMax);
  out[at + 5] = codeAbove;
  out[at + 6] = 0;
  putWord(out, at + 7, isDnssecOk ? 0x8000 : 0);
  putWord(out, at + 9, 0);
  putWord(out, 10, word(out, 10) + 1);
}

function putWord(bytes: Uint8Array, at: number, value: number): void {
  bytes[at] = value >> 8;
  bytes[at + 1] = value & 0xff;
}
