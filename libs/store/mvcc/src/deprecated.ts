// Exports that Keelson no longer uses, kept for programs written against earlier releases. They work without a pause.
import type { TableEntry } from "@keelson/ports";
import { storedSegmentsBetween } from "./changes.ts";
import { GrowingBytes } from "./growing-bytes.ts";
import type { RevisionLog } from "./revision-log.ts";
import type { PastView } from "./history.ts";
import { keyOf } from "./key-value-bytes.ts";
import { plainRunBytes } from "./limits.ts";
import { appendRecord } from "./rewrite-record.ts";
import { scanPages } from "./scan.ts";
import { lastOf, parseSegment, recordsBetween, type Segment } from "./segment.ts";

/** @deprecated Use `scanPages`. This gives the entries of a range at the view's revision, with whole key-values. */
export function* scanAt(view: PastView, from: Uint8Array, to: Uint8Array | undefined): Generator<TableEntry, void> {
  for (const page of scanPages(view, { from, to }, { readsValues: true }))
    for (const stored of page) yield { key: keyOf(stored), value: view.log.whole(stored) };
}

/** @deprecated Use `plainRunsBetween`. This gives plain segments that hold the readable revisions `from` to `to`. */
export function* segmentsBetween(log: RevisionLog, from: number, to: number): Generator<Segment, void> {
  for (let next = from; next <= to;) {
    const [stored] = storedSegmentsBetween(log, next, to);
    if (stored === undefined) return;
    const plain = new GrowingBytes();
    for (const record of recordsBetween(stored, next, to))
      if (plain.length < plainRunBytes) appendRecord(plain, record, { replace: log.whole });
    const segment = parseSegment(plain.view());
    next = lastOf(segment) + 1;
    yield segment;
  }
}
