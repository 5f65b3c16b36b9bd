// Decodes whole messages, for upstream responses and tests. Queries on the fast path are scanned by `query.ts` instead.
import { recordsMax } from "../limits.ts";
import { ByteReader } from "./byte-reader.ts";
import { type DnsRecord, type Edns, type Message, type Question, type RecordData, recordType } from "./record.ts";

/** Undefined if the bytes are not a DNS message. Bytes after the last record are ignored. */
export function decodeMessage(bytes: Uint8Array): Message | undefined {
  const reader = new ByteReader(bytes);
  const [id, flags] = [reader.u16(), reader.u16()];
  const counts = [reader.u16(), reader.u16(), reader.u16(), reader.u16()] as const;
  if (counts[0] + counts[1] + counts[2] + counts[3] > recordsMax) return undefined;
  const questions: Question[] = [];
  for (let left = counts[0]; left > 0 && !reader.failed; left--)
    questions.push({ name: reader.name(), type: reader.u16(), class: reader.u16() });
  let edns: Edns | undefined;
  const [answers, authorities, additionals] = [counts[1], counts[2], counts[3]].map((count) => {
    const records: DnsRecord[] = [];
    for (let left = count; left > 0 && !reader.failed; left--) {
      const name = reader.name();
      const [type, klass, ttlSeconds, length] = [reader.u16(), reader.u16(), reader.u32(), reader.u16()];
      const end = reader.at + length;
      if (end > bytes.length) reader.failed = true;
      else if (type === recordType.OPT) edns = ednsOf(klass, ttlSeconds);
      else records.push({ name, ttlSeconds, data: dataOf(reader, type, length) });
      // The data of a known type must end where RDLENGTH says; otherwise the message is malformed.
      if (type === recordType.OPT) reader.at = end;
      else if (reader.at !== end) reader.failed = true;
    }
    return records;
  }) as [DnsRecord[], DnsRecord[], DnsRecord[]];
  return reader.failed ? undefined : { id, flags, questions, answers, authorities, additionals, edns };
}

/** An OPT record stores its values in the class and TTL fields. */
export function ednsOf(klass: number, ttl: number): Edns {
  return { payloadBytes: klass, version: (ttl >>> 16) & 0xff, isDnssecOk: (ttl & 0x8000) !== 0 };
}

function dataOf(reader: ByteReader, type: number, length: number): RecordData {
  switch (type) {
    case recordType.A:
    case recordType.AAAA: {
      if (length !== (type === recordType.A ? 4 : 16)) reader.failed = true;
      return { kind: "address", address: reader.take(length) };
    }
    case recordType.CNAME:
      return { kind: "name", type: "CNAME", target: reader.name() };
    case recordType.NS:
      return { kind: "name", type: "NS", target: reader.name() };
    case recordType.PTR:
      return { kind: "name", type: "PTR", target: reader.name() };
    case recordType.SRV:
      return {
        kind: "service",
        priority: reader.u16(),
        weight: reader.u16(),
        port: reader.u16(),
        target: reader.name(),
      };
    case recordType.TXT:
      return { kind: "text", texts: textsOf(reader, reader.at + length) };
    case recordType.SOA:
      return {
        kind: "authority",
        server: reader.name(),
        mailbox: reader.name(),
        serial: reader.u32(),
        refreshSeconds: reader.u32(),
        retrySeconds: reader.u32(),
        expireSeconds: reader.u32(),
        absentSeconds: reader.u32(),
      };
    default:
      return { kind: "raw", code: type, bytes: reader.take(length) };
  }
}

function textsOf(reader: ByteReader, end: number): readonly Uint8Array[] {
  const texts: Uint8Array[] = [];
  while (reader.at < end && !reader.failed) texts.push(reader.take(reader.u8()));
  return texts;
}
