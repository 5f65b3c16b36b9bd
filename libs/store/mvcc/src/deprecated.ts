// Exports that Keelson no longer uses, kept for programs written against earlier releases. They work without a pause.
import type { TableEntry } from "@keelson/ports";
import type { RevisionLog } from "./revision-log.ts";
import type { PastView } from "./history.ts";
import { keyOf } from "./key-value-bytes.ts";
import { plainRunBytes } from "./limits.ts";
import { rewriteSegment } from "./rewrite-segment.ts";
import { scanPages } from "./scan.ts";
import { lastOf, type Segment } from "./segment.ts";

/** @deprecated Use `scanPages`. This gives the entries of a range at the view's revision, with whole key-values. */
export function* scanAt(view: PastView, from: Uint8Array, to: Uint8Array | undefined): Generator<TableEntry, void> {
  for (const page of scanPages(view, { from, to }, { readsValues: true }))
    for (const stored of page) yield { key: keyOf(stored), value: view.log.whole(stored) };
}

/** @deprecated Use `plainRunsBetween`. This gives plain segments that hold the readable revisions `from` to `to`. */
export function* segmentsBetween(log: RevisionLog, from: number, to: number): Generator<Segment, void> {
  for (let next = from; next <= to;) {
    const stored = log.segmentFrom(next);
    if (stored === undefined || stored.first > to) return;
    const plain = rewriteSegment(stored, { replace: log.whole, from: next, to, bytesMax: plainRunBytes });
    next = lastOf(plain) + 1;
    yield plain;
  }
}
