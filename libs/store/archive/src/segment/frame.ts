// What surrounds the blocks of a segment: the header, the index of the blocks, and the footer with the summary.
// README.md describes the layout.
import { AppError, concatBytes, crc32c, equalBytes, startsWithBytes, utf8 } from "@keelson/base";
import type { Compression } from "@keelson/ports";
import { ByteReader, ByteWriter, WireError } from "@keelson/wire";
import type { SegmentSummary } from "../contract.ts";
import { blockBytesMax } from "../limits.ts";
import type { KeyBlockFacts } from "./key-block.ts";

/** Where a compressed part is, and the CRC-32C of its compressed bytes. */
export interface Part {
  readonly offset: number;
  readonly length: number;
  readonly plainLength: number;
  readonly checksum: number;
}

export interface LogBlockFacts {
  readonly rows: number;
  readonly lastRevision: number;
  readonly firstTimeMs: number;
  readonly lastTimeMs: number;
}

export type LogBlock = LogBlockFacts & { readonly part: Part };
export type KeyBlock = KeyBlockFacts & { readonly heads: Part; readonly values: Part };

export interface SegmentIndex {
  readonly log: readonly LogBlock[];
  readonly keys: readonly KeyBlock[];
}

export interface Footer {
  readonly summary: SegmentSummary;
  readonly index: Part;
}

const magic = utf8("KLSNSEG");
const formatVersion = 1;

/** A segment begins and ends with these bytes. */
export const marker: Uint8Array = Uint8Array.of(...magic, formatVersion);

/** Ten numbers of eight bytes, two checksums and the marker. */
export const footerBytes = 10 * 8 + 2 * 4 + marker.length;

export function encodeFooter({ summary, index }: Footer): Uint8Array {
  const { clusterId, after, last, revisions, firstTimeMs, lastTimeMs, isThinned } = summary;
  const numbers = [clusterId, after, last, revisions, firstTimeMs, lastTimeMs, isThinned];
  const bytes = new Uint8Array(footerBytes - marker.length);
  const view = new DataView(bytes.buffer);
  for (const [i, number] of [...numbers, index.offset, index.length, index.plainLength].entries())
    view.setBigUint64(8 * i, BigInt(number));
  view.setUint32(80, index.checksum);
  view.setUint32(84, crc32c(bytes, 0, 0, 84));
  return concatBytes([bytes, marker]);
}

/** The first bytes of a file, its last `footerBytes`, and its size. */
export type SegmentEnds = { readonly head: Uint8Array; readonly tail: Uint8Array; readonly size: number };

/** Throws AppError `archive.damaged`, `archive.truncated` or `archive.version`. */
export function decodeFooter(name: string, { head, tail, size }: SegmentEnds): Footer {
  if (!startsWithBytes(magic, head.subarray(0, magic.length))) throw damaged(name, "it does not begin as a segment");
  const isClosed = equalBytes(tail.subarray(-marker.length, -1), magic);
  if (size < marker.length + footerBytes || !isClosed)
    throw new AppError("archive.truncated", `segment ${name} is truncated: it has no footer after ${size} bytes`);
  const version = head[magic.length];
  if (version !== tail.at(-1)) throw damaged(name, "its header and footer name different formats");
  if (version !== formatVersion)
    throw new AppError("archive.version", `segment ${name} has format ${version}, which this release cannot read`);
  const view = new DataView(tail.buffer, tail.byteOffset, tail.length);
  if (view.getUint32(84) !== crc32c(tail, 0, 0, 84)) throw damaged(name, "its footer has a wrong checksum");
  const at = (i: number): number => Number(view.getBigUint64(8 * i));
  const index = { offset: at(7), length: at(8), plainLength: at(9), checksum: view.getUint32(80) };
  if (index.offset + index.length + footerBytes !== size) throw damaged(name, "it is not as long as its footer says");
  const times = { firstTimeMs: at(4), lastTimeMs: at(5) };
  const range = { after: at(1), last: at(2), revisions: at(3) };
  return { summary: { clusterId: view.getBigUint64(0), ...range, ...times, isThinned: at(6) !== 0 }, index };
}

export function encodeIndex({ log, keys }: SegmentIndex): Uint8Array {
  const out = new ByteWriter();
  const writePart = ({ offset, length, plainLength, checksum }: Part): void => {
    for (const number of [offset, length, plainLength, checksum]) out.int64(number);
  };
  out.uint32(log.length);
  for (const block of log) {
    for (const number of [block.rows, block.lastRevision, block.firstTimeMs, block.lastTimeMs]) out.int64(number);
    writePart(block.part);
  }
  for (const block of keys) {
    for (const bytes of [block.firstKey, block.lastKey, block.fingerprints]) out.bytes(bytes);
    for (const number of [block.firstRevision, block.lastRevision, block.createdMin]) out.int64(number);
    writePart(block.heads);
    writePart(block.values);
  }
  return out.finish();
}

export function decodeIndex(bytes: Uint8Array): SegmentIndex {
  const reader = new ByteReader(bytes);
  const number = (): number => reader.int64();
  const part = (): Part => ({ offset: number(), length: number(), plainLength: number(), checksum: number() });
  const log: LogBlock[] = [];
  const keys: KeyBlock[] = [];
  for (let left = reader.uint32(); left > 0; left--)
    log.push({ rows: number(), lastRevision: number(), firstTimeMs: number(), lastTimeMs: number(), part: part() });
  while (!reader.done) {
    keys.push({
      firstKey: reader.bytes(),
      lastKey: reader.bytes(),
      fingerprints: reader.bytes(),
      firstRevision: number(),
      lastRevision: number(),
      createdMin: number(),
      heads: part(),
      values: part(),
    });
  }
  return { log, keys };
}

/** Checks and decompresses the parts of one segment. Its methods throw AppError `archive.damaged`. */
export class PartDecoder {
  readonly #name: string;
  readonly #compression: Compression;

  constructor(name: string, compression: Compression) {
    this.#name = name;
    this.#compression = compression;
  }

  check(part: Part, bytes: Uint8Array): void {
    if (bytes.length !== part.length || crc32c(bytes) !== part.checksum)
      throw damaged(this.#name, `the block at byte ${part.offset} has a wrong checksum`);
  }

  decode<T>(part: Part, bytes: Uint8Array, parse: (plain: Uint8Array) => T): T {
    this.check(part, bytes);
    const plain = part.plainLength > blockBytesMax ? undefined : this.#compression.decompress(bytes, part.plainLength);
    if (plain === undefined) throw damaged(this.#name, `the block at byte ${part.offset} cannot be decompressed`);
    return this.parsing(() => parse(plain));
  }

  parsing<T>(parse: () => T): T {
    try {
      return parse();
    } catch (error) {
      throw error instanceof WireError ? damaged(this.#name, error.problem) : error;
    }
  }
}

export function damaged(name: string, problem: string): AppError {
  return new AppError("archive.damaged", `segment ${name} is damaged: ${problem}`);
}

/** Throws AppError `archive.foreign` when the segment was written by another cluster. */
export function requireCluster(name: string, summary: SegmentSummary, clusterId: bigint): void {
  if (summary.clusterId === clusterId) return;
  const [found, wanted] = [summary.clusterId.toString(16), clusterId.toString(16)];
  throw new AppError("archive.foreign", `segment ${name} belongs to cluster ${found}, not to ${wanted}`);
}
