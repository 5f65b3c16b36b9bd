// Writes a segment of revisions that the caller reads on demand: first their rows, then their events by key. A batch of
// decoded revisions would live long enough to reach the old generation, and collecting it costs more than reading twice.
import { must } from "@keelson/base";
import type { mvccpb } from "@keelson/wire";
import { type Change, changeOf } from "./change.ts";
import type { EncodeOptions } from "./codec.ts";
import { SegmentWriter, type StreamedRow } from "./segment-writer.ts";

export interface PlacedEvent extends Pick<Change, "revision" | "sub" | "isAlone"> {
  readonly event: mvccpb.Event;
}

export interface StreamedRevisions {
  /** At least one, in ascending order. */
  rows(): Iterable<StreamedRow>;
  /** The events of those rows, ordered by key, revision and position. It is called once the rows are read. */
  eventsByKey(): Iterable<PlacedEvent>;
}

/** Gives the bytes that `segmentChunks` would. The segment ends with the last row, which may be before `options.last`. */
export function* streamedSegmentChunks(revisions: StreamedRevisions, options: EncodeOptions): Generator<Uint8Array> {
  const writer = new SegmentWriter(options, options.compression);
  let last: number | undefined;
  for (const row of revisions.rows()) {
    yield* writer.addRow(row);
    last = row.revision;
  }
  for (const placed of revisions.eventsByKey()) {
    writer.addChange(changeOf(placed.event, placed));
    if (writer.isDue) yield writer.take();
  }
  yield writer.finish(must(last, "there is a row"));
}
