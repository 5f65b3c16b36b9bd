// Responses of upstream servers: validated against the query, cached, and served with their remaining TTL. Records of
// any type are passed on unchanged.
import { equalBytes } from "@keelson/base";
import type { ForwardedQuery } from "./answerer.ts";
import { upstreamResponsesMax, upstreamTtlSecondsMax, payloadBytesMax, recordsMax } from "./limits.ts";
import { ByteReader } from "./message/byte-reader.ts";
import { decodeMessage } from "./message/decode.ts";
import { type EncodedMessage, encodeMessage } from "./message/encode.ts";
import { headerFlag, internetClass, recordType, responseCode } from "./message/record.ts";
import { headerBytes, word } from "./query.ts";
import { fitAnswer, type Transport } from "./encoded-response.ts";

/** An upstream response, in a form that can be served to any client. */
export type UpstreamResponse = {
  readonly message: EncodedMessage;
  /** Offsets of the TTL fields. */
  readonly ttlOffsets: readonly number[];
  readonly isTruncated: boolean;
  /** How long it may be cached. */
  readonly lifeSeconds: number;
};

/** The query to send to an upstream server. */
export function upstreamQuery(forwarded: ForwardedQuery, id: number): Uint8Array {
  const { flags, type, edns } = forwarded.query;
  return encodeMessage({
    id,
    flags: headerFlag.recursionDesired | (flags & headerFlag.checkingDisabled),
    questions: [{ name: forwarded.name, type, class: internetClass }],
    answers: [],
    authorities: [],
    additionals: [],
    edns: { payloadBytes: payloadBytesMax, version: 0, isDnssecOk: edns?.isDnssecOk === true },
  }).bytes;
}

/** Undefined if `bytes` are not a response to `query`: late, forged or malformed. */
export function readUpstreamResponse(bytes: Uint8Array, query: Uint8Array): UpstreamResponse | undefined {
  if (bytes.length < headerBytes || word(bytes, 0) !== word(query, 0) || word(bytes, 4) !== 1) return undefined;
  const flags = word(bytes, 2);
  if ((flags & headerFlag.response) === 0) return undefined;
  const [asked, told] = [new ByteReader(query, headerBytes), new ByteReader(bytes, headerBytes)];
  if (asked.name().toLowerCase() !== told.name().toLowerCase() || asked.at !== told.at) return undefined;
  if (!equalBytes(asked.take(4), told.take(4))) return undefined;
  const records = readRecords(told);
  if (records === undefined) return undefined;
  const { ends, ttlOffsets, ednsStart, lifeSeconds } = records;
  const answers = word(bytes, 6);
  const authoritiesEnd = ends[answers + word(bytes, 8)] as number;
  // Our EDNS record replaces the upstream's, which all known servers send last.
  const isLast = ednsStart === ends.at(-2);
  const end = ednsStart === undefined ? (ends.at(-1) as number) : isLast ? ednsStart : authoritiesEnd;
  // A real copy: `slice` of a Node Buffer shares its memory.
  const kept = Uint8Array.from(bytes.subarray(0, end));
  const additionals = ednsStart === undefined ? word(bytes, 10) : isLast ? word(bytes, 10) - 1 : 0;
  kept[10] = additionals >> 8;
  kept[11] = additionals & 0xff;
  // Clear the AA bit: this server is not authoritative for forwarded names.
  kept[2] = (flags >> 8) & ~(headerFlag.authoritative >> 8);
  return {
    message: { bytes: kept, answerEnds: ends.slice(0, answers + 1), authoritiesEnd },
    ttlOffsets: ttlOffsets.filter((at) => at < end),
    isTruncated: (flags & headerFlag.truncated) !== 0,
    lifeSeconds:
      (flags & headerFlag.code) === 0 || (flags & headerFlag.code) === responseCode.noSuchName ? lifeSeconds : 0,
  };
}

type Records = {
  /** Where the first record begins, then the end of each. */
  readonly ends: readonly number[];
  readonly ttlOffsets: readonly number[];
  readonly ednsStart: number | undefined;
  readonly lifeSeconds: number;
};

function readRecords(reader: ByteReader): Records | undefined {
  const { bytes } = reader;
  const count = word(bytes, 6) + word(bytes, 8) + word(bytes, 10);
  if (count > recordsMax) return undefined;
  const ends = [reader.at];
  const ttlOffsets: number[] = [];
  let ednsStart: number | undefined;
  let lifeSeconds = upstreamTtlSecondsMax;
  for (let left = count; left > 0 && !reader.failed; left--) {
    const start = reader.at;
    reader.name();
    const type = reader.u16();
    reader.u16();
    if (type === recordType.OPT) ednsStart = start;
    else ttlOffsets.push(reader.at);
    const ttl = reader.u32();
    if (type !== recordType.OPT) lifeSeconds = Math.min(lifeSeconds, ttl);
    reader.skip(reader.u16());
    ends.push(reader.at);
  }
  return reader.failed ? undefined : { ends, ttlOffsets, ednsStart, lifeSeconds };
}

type Kept = { readonly answer: UpstreamResponse; readonly atMs: number };

/** The cache of upstream responses. It is bounded, and evicts the oldest first. */
export class UpstreamCache {
  readonly #kept = new Map<string, Kept>();

  /** The cache key: equal for queries that can share a response. */
  static keyOf({ name, query }: ForwardedQuery): string {
    const dnssec = `${query.edns?.isDnssecOk === true}${(query.flags & headerFlag.checkingDisabled) !== 0}`;
    return `${name.toLowerCase()}/${query.type}/${dnssec}`;
  }

  get(key: string, nowMs: number): UpstreamResponse | undefined {
    const kept = this.#kept.get(key);
    if (kept === undefined) return undefined;
    const ageSeconds = Math.floor((nowMs - kept.atMs) / 1_000);
    if (ageSeconds >= kept.answer.lifeSeconds) {
      this.#kept.delete(key);
      return undefined;
    }
    return ageSeconds === 0 ? kept.answer : olderBy(kept.answer, ageSeconds);
  }

  put(key: string, answer: UpstreamResponse, nowMs: number): void {
    if (answer.lifeSeconds === 0) return;
    this.#kept.delete(key);
    if (this.#kept.size >= upstreamResponsesMax) this.#kept.delete(this.#kept.keys().next().value as string);
    this.#kept.set(key, { answer, atMs: nowMs });
  }
}

function olderBy(answer: UpstreamResponse, seconds: number): UpstreamResponse {
  const bytes = answer.message.bytes.slice();
  const view = new DataView(bytes.buffer);
  for (const at of answer.ttlOffsets) view.setUint32(at, Math.max(0, view.getUint32(at) - seconds));
  return { ...answer, message: { ...answer.message, bytes } };
}

/** The response for the client whose query is `bytes`. */
export function responseForClient(
  answer: UpstreamResponse,
  forwarded: ForwardedQuery,
  bytes: Uint8Array,
  transport: Transport,
): Uint8Array {
  const message = forwarded.aliases.length === 0 ? answer.message : withAliases(answer, forwarded, bytes);
  return fitAnswer(message, bytes, forwarded.query, transport);
}

/** For an ExternalName Service: the CNAME chain, followed by the records of its target. */
function withAliases({ message }: UpstreamResponse, forwarded: ForwardedQuery, bytes: Uint8Array): EncodedMessage {
  const passed = decodeMessage(message.bytes);
  // Records of unknown types may contain compression pointers into their original message.
  const answers = (passed?.answers ?? []).filter(({ data }) => data.kind !== "raw");
  return encodeMessage({
    id: 0,
    flags: word(message.bytes, 2),
    questions: [{ name: new ByteReader(bytes, headerBytes).name(), type: forwarded.query.type, class: internetClass }],
    answers: [...forwarded.aliases, ...answers],
    authorities: [],
    additionals: [],
    edns: undefined,
  });
}
