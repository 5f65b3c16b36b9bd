// The log in its plain form, in which members exchange it (segment.ts), without ever holding a large revision whole.
import { lengthOfVarint } from "@keelson/base";
import { storedSegmentsBetween } from "../changes.ts";
import type { RevisionLog } from "../revision-log.ts";
import { GrowingBytes } from "../growing-bytes.ts";
import { wholeLengthOf } from "../key-value-bytes.ts";
import { plainRunBytes } from "../limits.ts";
import { appendEvent, appendPlainRecord } from "../rewrite-record.ts";
import { recordHeadBytes, recordsBetween, writeU32 } from "../segment.ts";
import { StepMeter, type Steps, type StepSize } from "../steps.ts";
import { type RevisionSource, StoredRevision, wholeBytesOf } from "./stored-revision.ts";

/** A revision log, or the tables of an old format. */
export type SegmentSource = RevisionSource & Pick<RevisionLog, "segmentFrom">;

/** Consecutive plain records, or one large revision, for `plainLength` and `plainPieces`. */
export type PlainRun = { readonly revisions: number; readonly bytes: Uint8Array } | StoredRevision;

/** Consecutive plain records of a known length. Most are a single piece, which is kept instead of being read again. */
export interface PagedRun {
  readonly revisions: number;
  readonly length: number;
  /** Each piece takes a step. It may be called several times. */
  pieces(): Iterable<Uint8Array>;
}

/** The runs of `plainRunsBetween`, all in one form. It yields undefined where it pauses while it measures one. */
export function* pagedRunsBetween(log: SegmentSource, from: number, to: number): Generator<PagedRun | void, void> {
  for (const run of plainRunsBetween(log, from, to)) {
    if (run instanceof StoredRevision) {
      const length = yield* plainLength(run, log.stepSize);
      yield { revisions: 1, length, pieces: () => plainPieces(run, length, log.stepSize) };
    } else {
      yield { revisions: run.revisions, length: run.bytes.length, pieces: () => [run.bytes] };
    }
  }
}

/** The readable revisions `from` to `to`. Iteration may continue across later writes. */
function* plainRunsBetween(log: SegmentSource, from: number, to: number): Generator<PlainRun, void> {
  for (let next = from; next <= to;) {
    const [segment] = storedSegmentsBetween(log, next, to);
    if (segment === undefined) return;
    const run = firstRun(log, recordsBetween(segment, next, to));
    next = Math.max(next, segment.first) + (run instanceof StoredRevision ? 1 : run.revisions);
    yield run;
  }
}

function firstRun(log: SegmentSource, records: readonly Uint8Array[]): PlainRun {
  const plain = new GrowingBytes();
  let revisions = 0;
  for (const record of records) {
    const stored = new StoredRevision(record, log);
    const { isLarge } = stored;
    if (isLarge && revisions === 0) return stored;
    if (isLarge || plain.length >= plainRunBytes) break;
    appendPlainRecord(plain, record, log.whole);
    revisions++;
  }
  return { revisions, bytes: plain.view() };
}

/** The length of a revision's plain record. It reads no values. */
function* plainLength(revision: StoredRevision, stepSize: StepSize): Steps<number> {
  const meter = new StepMeter(stepSize);
  const withLength = (kv: Uint8Array): number => lengthOfVarint(wholeLengthOf(kv)) + wholeLengthOf(kv);
  let length = recordHeadBytes + revision.trailer.length;
  for (const { kv, previous } of revision.events()) {
    length += 1 + withLength(kv) + (previous === undefined ? 0 : withLength(previous));
    if (meter.add(1)) yield;
  }
  return length;
}

/** A revision's plain record of that length, in one piece for each step. */
function* plainPieces(revision: StoredRevision, length: number, stepSize: StepSize): Generator<Uint8Array, void> {
  const meter = new StepMeter(stepSize);
  let piece = new GrowingBytes();
  piece.append(revision.record.subarray(0, recordHeadBytes));
  writeU32(piece.view(), 0, length);
  for (const event of revision.events()) {
    const previous = event.previous && revision.whole(event.previous);
    appendEvent(piece, { deleted: event.deleted, kv: revision.whole(event.kv), previous });
    if (!meter.add(1, wholeBytesOf(event))) continue;
    yield piece.view();
    piece = new GrowingBytes();
  }
  piece.append(revision.trailer);
  yield piece.view();
}
