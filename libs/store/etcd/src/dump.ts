// Serializes a state as a stream of framed storepb.DumpPart: a head, the current key-values, the readable revisions,
// and an end with counts. Each frame's checksum covers all frames up to it. Derived data (history index, counts,
// tombstones, lease attachments) is omitted. The stream shows the state at the time of the call however long it takes:
// small data is copied at once, keys are read at that revision in short scans, and the sweep is held back. Each chunk
// takes a step, and an empty one only lets the caller yield to the event loop.
import { concatBytes, crc32c, emptyBytes, lengthOfVarint, logIndex, putVarint, revision, term } from "@keelson/base";
import { encodeU32, type PagedRun, pagedRunsBetween, type PastView, scanPages } from "@keelson/mvcc";
import { storepb } from "@keelson/wire";
import type { StateDump } from "./contract.ts";
import { heldChunks } from "./held-reads.ts";
import { allKeys } from "./key-range.ts";
import { leaseRowOf } from "./lease-store.ts";
import { dumpPieceBytes } from "./limits.ts";
import { isSessionRow } from "./sessions/session-table.ts";
import type { StateInstance } from "./state-instance.ts";

/** Version of the stream; a loader refuses others. */
export const dumpFormatVersion = 2;

/** Before each part come the low 32 bits of its length, and its checksum. */
export const framePrefixBytes = 8;

/** The tag of DumpPart.events, the only field of a part with revisions. */
export const eventsTag = 0x1a;

/** Dumps the state as it is now. */
export function dumpState(state: StateInstance): StateDump {
  const meta = state.store.meta();
  const head: storepb.DumpHead = {
    formatVersion: dumpFormatVersion,
    meta,
    leases: state.leases.list().map(leaseRowOf),
    heads: [...state.store.heads].map(([resource, at]) => ({ resource, revision: at })),
    alarms: state.alarms.all,
    settings: [...state.store.tables.settings.range(emptyBytes, undefined)]
      .filter((row) => !isSessionRow(row))
      .concat(state.sessions.rows()),
  };
  const chunks = chunksOf(head, state.store.viewAt(meta.revision), Math.max(meta.compactedRevision, 0));
  return { ...positionOf(meta), chunks: heldChunks(state, chunks, state.store.hold()) };
}

export function positionOf(meta: storepb.MetaRow): Omit<StateDump, "chunks"> {
  return { index: logIndex(meta.appliedIndex), term: term(meta.appliedTerm), revision: revision(meta.revision) };
}

function* chunksOf(head: storepb.DumpHead, view: PastView, firstRevision: number): Generator<Uint8Array, void> {
  const { log } = view;
  const frames = new FrameWriter();
  let currentCount = 0;
  let revisionCount = 0;
  yield* frames.part({ head });
  for (const page of scanPages(view, allKeys, { readsValues: true })) {
    currentCount += page.length;
    yield* frames.part({ current: page.map(log.whole) });
  }
  for (const run of pagedRunsBetween(log, firstRevision, view.revision)) {
    revisionCount += run?.revisions ?? 0;
    yield* run === undefined ? [emptyBytes] : frames.revisions(run);
  }
  yield* frames.part({ end: { currentCount, revisionCount } });
}

class FrameWriter {
  #checksum = 0;

  *part(part: Parameters<typeof storepb.DumpPart.encode>[0]): Generator<Uint8Array, void> {
    const bytes = storepb.DumpPart.encode(part);
    this.#checksum = crc32c(bytes, this.#checksum);
    yield* inChunks(concatBytes([this.#prefix(bytes.length), bytes]));
  }

  /**
   * A revision is never split over parts, and a frame begins with its checksum. So a run is read twice: for the checksum,
   * and for the bytes. If an erasure changes a value in between, the loader rejects the checksum, and the leader sends
   * another dump.
   */
  *revisions(run: PagedRun): Generator<Uint8Array, void> {
    const field = new Uint8Array(1 + lengthOfVarint(run.length));
    field[0] = eventsTag;
    putVarint(field, 1, run.length);
    this.#checksum = crc32c(field, this.#checksum);
    let uncheckedBytes = run.length;
    for (const piece of run.pieces()) {
      this.#checksum = crc32c(piece, this.#checksum);
      uncheckedBytes -= piece.length;
      if (uncheckedBytes > 0) yield emptyBytes;
    }
    const front = [this.#prefix(field.length + run.length), field];
    for (const piece of run.pieces())
      yield* inChunks(front.length > 0 ? concatBytes([...front.splice(0), piece]) : piece);
  }

  #prefix(length: number): Uint8Array {
    return concatBytes([encodeU32(length % 2 ** 32), encodeU32(this.#checksum)]);
  }
}

function* inChunks(bytes: Uint8Array): Generator<Uint8Array, void> {
  for (let at = 0; at < bytes.length; at += dumpPieceBytes) yield bytes.subarray(at, at + dumpPieceBytes);
}
