// Encodes and decodes segments that fit in memory. These functions are pure and synchronous.
import { concatBytes } from "@keelson/base";
import type { Compression } from "@keelson/ports";
import type { mvccpb } from "@keelson/wire";
import type { ArchivedRevision, SegmentLabel, SegmentSummary } from "../contract.ts";
import { changesByKey, eventOf, logRowOf } from "./change.ts";
import { damaged, decodeFooter, decodeIndex, footerBytes, marker, type Part } from "./frame.ts";
import { PartDecoder, requireCluster } from "./frame.ts";
import { BlockValues, decodeHeads } from "./key-block.ts";
import { decodeLogBlock } from "./log-block.ts";
import { SegmentWriter } from "./segment-writer.ts";

export type EncodeOptions = SegmentLabel & { readonly compression: Compression };

export interface DecodeOptions {
  /** What errors call the segment. */
  readonly name: string;
  /** If given, a segment of another cluster is rejected. */
  readonly clusterId?: bigint | undefined;
  readonly compression: Compression;
}

export interface DecodedSegment {
  readonly summary: SegmentSummary;
  readonly revisions: readonly ArchivedRevision[];
}

/** A segment of ascending revisions within the label's range. */
export function encodeSegment(revisions: readonly ArchivedRevision[], options: EncodeOptions): Uint8Array {
  return concatBytes([...segmentChunks(revisions, options)]);
}

/** `encodeSegment` in steps of about a millisecond. A chunk may be empty. */
export function* segmentChunks(revisions: readonly ArchivedRevision[], options: EncodeOptions): Generator<Uint8Array> {
  const writer = new SegmentWriter(options, options.compression);
  for (const revision of revisions) yield* writer.addRow(logRowOf(revision));
  for (const change of changesByKey(revisions)) {
    writer.addChange(change);
    if (writer.isDue) yield writer.take();
  }
  yield writer.finish();
}

/**
 * Checks every byte. Throws AppError `archive.truncated`, `archive.damaged`, `archive.foreign` or `archive.version`,
 * whose message names the segment.
 */
export function decodeSegment(bytes: Uint8Array, options: DecodeOptions): DecodedSegment {
  const ends = { head: bytes.subarray(0, marker.length), tail: bytes.subarray(-footerBytes), size: bytes.length };
  const { summary, index } = decodeFooter(options.name, ends);
  if (options.clusterId !== undefined) requireCluster(options.name, summary, options.clusterId);
  const parts = new PartDecoder(options.name, options.compression);
  const read = <T>(part: Part, parse: (plain: Uint8Array) => T): T =>
    parts.decode(part, bytes.subarray(part.offset, part.offset + part.length), parse);
  const { log, keys } = read(index, decodeIndex);
  const rows = log.flatMap(({ part }) => read(part, decodeLogBlock));
  const eventsOf = new Map<number, mvccpb.Event[]>(rows.map(({ revision }) => [revision, []]));
  for (const block of keys) {
    const values = read(block.values, (plain) => new BlockValues(plain));
    for (const head of read(block.heads, decodeHeads)) {
      const events = eventsOf.get(head.revision);
      if (events === undefined) throw damaged(options.name, `revision ${head.revision} is not in its log`);
      events[head.sub] = eventOf(parts.parsing(() => values.change(head)));
    }
  }
  const revisions = rows.map(({ revision, timeMs, cause, keys: changed }) => {
    const events = eventsOf.get(revision) ?? [];
    if (changed.some((_, sub) => events[sub] === undefined))
      throw damaged(options.name, `revision ${revision} lacks a change`);
    return { revision, timeMs, cause, events };
  });
  return { summary, revisions };
}
