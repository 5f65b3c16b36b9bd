// Exports that Keelson no longer uses, kept for programs written against earlier releases. They work without a pause.
import { concatBytes } from "@keelson/base";
import type { TableEntry } from "@keelson/ports";
import { plainLength, plainPieces, plainRunsBetween } from "./plain-runs.ts";
import type { RevisionLog } from "./revision-log.ts";
import type { PastView } from "./history.ts";
import { keyOf } from "./key-value-bytes.ts";
import { scanPages } from "./scan.ts";
import { parseSegment, type Segment } from "./segment.ts";
import { runAtOnce } from "./steps.ts";

/** @deprecated Use `scanPages`. This gives the entries of a range at the view's revision, with whole key-values. */
export function* scanAt(view: PastView, from: Uint8Array, to: Uint8Array | undefined): Generator<TableEntry, void> {
  for (const page of scanPages(view, { from, to }, { readsValues: true }))
    for (const stored of page) yield { key: keyOf(stored), value: view.log.whole(stored) };
}

/** @deprecated Use `plainRunsBetween`. This gives plain segments that hold the readable revisions `from` to `to`. */
export function* segmentsBetween(log: RevisionLog, from: number, to: number): Generator<Segment, void> {
  for (const run of plainRunsBetween(log, from, to)) {
    if ("bytes" in run) yield parseSegment(run.bytes);
    else
      yield parseSegment(concatBytes([...plainPieces(run, runAtOnce(plainLength(run, log.stepSize)), log.stepSize)]));
  }
}
