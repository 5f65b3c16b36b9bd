// Writes a segment of one revision that is too large to hold, such as the delete of a million keys. Its changes are
// pulled from the caller a few at a time. Only its keys are in memory together, because they form one row of the log.
import { ByteWriter, type mvccpb } from "@keelson/wire";
import type { ArchivedRevision } from "../contract.ts";
import { blockRowsMax } from "../limits.ts";
import { changeOf } from "./change.ts";
import type { EncodeOptions } from "./codec.ts";
import { writeRowHead, writeRowKey } from "./log-block.ts";
import { SegmentWriter } from "./segment-writer.ts";

/** A revision whose events are read on demand. */
export interface LargeRevision extends Omit<ArchivedRevision, "events"> {
  readonly eventCount: number;
  /** The keys in the order of the events. The version of a deletion is 0. */
  readonly keys: Iterable<{ readonly key: Uint8Array; readonly version: number }>;
  /** The events ordered by key and then by `sub`, their position in the revision. */
  readonly eventsByKey: Iterable<mvccpb.Event & { readonly sub: number }>;
}

/** Gives the bytes that `segmentChunks` would, in steps. A chunk may be empty. */
export function* largeSegmentChunks(large: LargeRevision, options: EncodeOptions): Generator<Uint8Array> {
  const { revision, eventCount } = large;
  const writer = new SegmentWriter(options, options.compression);
  const row = new ByteWriter();
  writeRowHead(row, { ...large, keyCount: eventCount });
  let written = 0;
  for (const key of large.keys) {
    writeRowKey(row, key);
    if (++written % blockRowsMax === 0) yield writer.take();
  }
  const plain = row.finish();
  yield writer.take();
  writer.addEncodedRow(large, plain);
  for (const event of large.eventsByKey) {
    writer.addChange(changeOf(event, { revision, sub: event.sub, isAlone: eventCount === 1 }));
    if (writer.isDue) yield writer.take();
  }
  yield writer.finish();
}
