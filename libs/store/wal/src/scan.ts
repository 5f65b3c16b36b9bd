// Reads one segment and classifies an invalid record as a torn write or as corruption. The writer starts a batch only
// after the previous one was synced, so:
//
//   followed by a record of a LATER batch     → it was synced: corruption. Never truncate.
//   followed by nothing or by its OWN batch   → a torn write if whole sectors of it are missing (zero),
//                                               otherwise corruption.
import {
  type Header,
  decodeHeader,
  hasPayload,
  headerBytes,
  type Place,
  recordBytes,
  type SegmentBytes,
} from "./record.ts";
import { sectorBytes } from "./limits.ts";
import { readRecord, type SegmentHead, type WalRecord } from "./wal-record.ts";

/** Where the readable part ended. */
export interface BatchPosition {
  readonly batch: number;
  /** Records of that batch that should still follow. */
  readonly remaining: number;
}

export type ScanEnd =
  | { readonly kind: "clean"; readonly offset: number }
  | { readonly kind: "torn"; readonly offset: number }
  | { readonly kind: "rot"; readonly offset: number; readonly header: Header | undefined; readonly why: string };

export interface SegmentScan {
  readonly records: readonly WalRecord[];
  readonly end: ScanEnd;
  readonly last: BatchPosition;
  /** Where the first record of that batch begins in this segment. */
  readonly lastBatchOffset: number;
  /** True when no byte of the segment was ever written. */
  readonly unused: boolean;
}

/** Scans a segment's bytes from an offset on; `before` is where the previous records ended. */
export function scanSegment(bytes: Uint8Array, segment: number, before: BatchPosition, from = 0): SegmentScan {
  const records: WalRecord[] = [];
  const source: SegmentBytes = { segment, bytes, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length) };
  let last = before;
  let lastBatchOffset = 0;
  let offset = from;
  const done = (end: ScanEnd): SegmentScan => ({ records, end, last, lastBatchOffset, unused: false });
  if (isZero(bytes, 0, bytes.length)) return { ...done({ kind: "clean", offset: 0 }), unused: true };
  while (offset + headerBytes <= bytes.length) {
    const header = decodeHeader(source, offset);
    if (header === undefined) {
      if (isZero(bytes, offset, bytes.length)) return done({ kind: "clean", offset });
      return done(classifyDamage(source, offset, { header, last, damagedTo: offset + headerBytes }));
    }
    const record = hasPayload(source, offset, header) ? readRecord(bytes, offset, header) : undefined;
    if (record === undefined) {
      const damagedTo = offset + headerBytes + header.length;
      return done(classifyDamage(source, offset, { header, last, damagedTo }));
    }
    records.push(record);
    if (header.batch !== last.batch) lastBatchOffset = offset;
    last = { batch: header.batch, remaining: header.remaining };
    offset += recordBytes(header.length);
  }
  // No record type is 0. The segment was preallocated, so an interrupted write does not shorten it.
  if (offset > bytes.length || (bytes[offset] ?? 0) !== 0)
    return done({ kind: "rot", offset, header: undefined, why: "the segment ends within a record" });
  return done({ kind: "clean", offset });
}

/** The IDs in the head record with which `bytes` begin; undefined if it is damaged. */
export function segmentOwner(bytes: Uint8Array, segment: number): SegmentHead | undefined {
  const [first] = scanSegment(bytes, segment, { batch: 0, remaining: 0 }).records;
  return first?.kind === "segment-head" ? first : undefined;
}

/**
 * The length of the valid records with which a piece of a segment begins. `nextBytes` is the size of the next record, or of
 * its header, if the piece ends within that. Otherwise what follows is invalid.
 */
export function soundPrefix(
  bytes: Uint8Array,
  { segment, offset: base }: Place,
): { readonly bytes: number; readonly nextBytes: number | undefined } {
  const source = { segment, bytes, base, view: new DataView(bytes.buffer, bytes.byteOffset, bytes.length) };
  for (let at = 0; ;) {
    const header = decodeHeader(source, at);
    const size = recordBytes(header?.length ?? 0);
    if (at + size > bytes.length) return { bytes: at, nextBytes: size };
    if (header === undefined || !hasPayload(source, at, header)) return { bytes: at, nextBytes: undefined };
    at += size;
  }
}

interface Damage {
  readonly header: Header | undefined;
  readonly last: BatchPosition;
  readonly damagedTo: number;
}

function classifyDamage(source: SegmentBytes, offset: number, damage: Damage): ScanEnd {
  const { bytes } = source;
  const { header, last } = damage;
  const corrupt = (why: string): ScanEnd => ({ kind: "rot", offset, header, why });
  const batch = header?.batch ?? (last.remaining > 0 ? last.batch : last.batch + 1);
  if (laterBatchFollows(source, { from: offset + 8, batch })) return corrupt("valid records of a later batch follow");
  if (damage.damagedTo > bytes.length) return corrupt("its length reaches beyond the segment");
  const from = header === undefined ? offset : offset + headerBytes;
  if (hasZeroSector(bytes, from, damage.damagedTo)) return { kind: "torn", offset };
  return corrupt("its content is invalid although no sector is missing");
}

/** Whether a complete record of a batch later than `batch` lies at or after `from`. */
function laterBatchFollows(source: SegmentBytes, search: { from: number; batch: number }): boolean {
  const { bytes } = source;
  for (let offset = search.from; offset + headerBytes <= bytes.length; offset += 8) {
    if (bytes[offset] === 0) continue; // no record type is 0; records start at multiples of 8
    const header = decodeHeader(source, offset);
    if (header === undefined || header.batch <= search.batch) continue;
    if (hasPayload(source, offset, header)) return true;
  }
  return false;
}

/** True when the part of [from, to) within some sector is all zero. */
function hasZeroSector(bytes: Uint8Array, from: number, to: number): boolean {
  for (let start = from; start < to;) {
    const end = Math.min(to, (Math.floor(start / sectorBytes) + 1) * sectorBytes);
    if (isZero(bytes, start, end)) return true;
    start = end;
  }
  return false;
}

/** Compares four bytes at a time: most of the last segment is usually empty, and startup reads all of it. */
function isZero(bytes: Uint8Array, from: number, to: number): boolean {
  let at = from;
  for (; at < to && (bytes.byteOffset + at) % 4 !== 0; at++) if (bytes[at] !== 0) return false;
  const words = new Int32Array(bytes.buffer, bytes.byteOffset + at, Math.max(0, to - at) >> 2);
  for (let i = 0; i < words.length; i++) if (words[i] !== 0) return false;
  for (at += 4 * words.length; at < to; at++) if (bytes[at] !== 0) return false;
  return true;
}
