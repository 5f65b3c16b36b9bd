// Exports that Keelson no longer uses, kept for programs written against earlier releases.
import type { mvccpb } from "@keelson/wire";
import type { LogRow } from "./contract.ts";
import type { EncodeOptions } from "./segment/codec.ts";
import { streamedSegmentChunks } from "./segment/streamed-revisions.ts";

interface LargeRevision extends Omit<LogRow, "keys"> {
  readonly eventCount: number;
  readonly keys: Iterable<LogRow["keys"][number]>;
  readonly eventsByKey: Iterable<mvccpb.Event & { readonly sub: number }>;
}

/** @deprecated Use `streamedSegmentChunks`. This writes a segment of one revision. */
export function largeSegmentChunks(large: LargeRevision, options: EncodeOptions): Generator<Uint8Array> {
  const { revision, eventCount } = large;
  const keys = { length: eventCount, [Symbol.iterator]: () => large.keys[Symbol.iterator]() };
  const events = Iterator.from(large.eventsByKey).map((event) => ({
    event,
    revision,
    sub: event.sub,
    isAlone: eventCount === 1,
  }));
  return streamedSegmentChunks({ rows: () => [{ ...large, keys }], eventsByKey: () => events }, options);
}
