// Serializes a state as a stream of framed storepb.DumpPart: a head, the current key-values, the readable revisions,
// and an end with counts. Each frame's checksum covers all frames up to it. Derived data (history index, counts,
// tombstones, lease attachments) is omitted. The stream shows the state at the time of the call however long it takes:
// small data is copied at once, keys are read at that revision in short scans, and the sweep is held back.
import { AppError, concatBytes, crc32c, emptyBytes, keyAfter, logIndex, revision, term } from "@keelson/base";
import { type PastView, recordsBetween, scanAt, segmentsBetween } from "@keelson/mvcc";
import { storepb } from "@keelson/wire";
import type { StateDump } from "./contract.ts";
import { dumpChunkBytes, dumpPieceBytes } from "./limits.ts";
import type { StateInstance } from "./state-instance.ts";

/** Version of the stream; a loader refuses others. */
export const dumpFormatVersion = 2;

/** Length and checksum before each part. */
export const framePrefixBytes = 8;

/**
 * Dumps the state as it is now. `isCurrent` returns false once a snapshot has replaced its tables. The loader must be
 * told a `firstRevision` other than the default.
 */
export function dumpState(
  state: StateInstance,
  isCurrent: (state: StateInstance) => boolean,
  firstRevision = Math.max(state.store.compactedRevision, 0),
): StateDump {
  const meta = state.store.meta();
  const head: storepb.DumpHead = {
    formatVersion: dumpFormatVersion,
    meta,
    leases: state.leases
      .list()
      .map((lease) => ({ id: lease.id, ttlSeconds: lease.grantedTtlSeconds, deadlineMs: lease.deadlineMs })),
    heads: [...state.store.heads].map(([resource, at]) => ({ resource, revision: at })),
    alarms: state.alarms.all,
    settings: [...state.store.tables.settings.range(emptyBytes, undefined)],
  };
  const release = state.store.hold();
  const view = state.store.viewAt(meta.revision);
  const check = (): void => {
    if (!isCurrent(state)) throw new AppError("state.replaced", "the state was replaced while it was read");
  };
  return {
    index: logIndex(meta.appliedIndex),
    term: term(meta.appliedTerm),
    revision: revision(meta.revision),
    chunks: releasing(chunksOf(head, view, { check, firstRevision }), release),
  };
}

/** Calls `release` at the end, on failure and on `return`, even if nothing was pulled, which a generator cannot do. */
export function releasing(parts: Generator<Uint8Array, void>, release: () => void): Iterable<Uint8Array> {
  const iterator: Iterator<Uint8Array, void> = {
    next: () => {
      let going = false;
      try {
        const next = parts.next();
        going = next.done !== true;
        return next;
      } finally {
        if (!going) release();
      }
    },
    return: () => {
      release();
      return parts.return();
    },
  };
  return { [Symbol.iterator]: () => iterator };
}

interface ChunkOptions {
  readonly check: () => void;
  readonly firstRevision: number;
}

function* chunksOf(head: storepb.DumpHead, view: PastView, options: ChunkOptions): Generator<Uint8Array, void> {
  let checksum = 0;
  const framed = (part: Parameters<typeof storepb.DumpPart.encode>[0]): Uint8Array => {
    const bytes = storepb.DumpPart.encode(part);
    checksum = crc32c(bytes, checksum);
    return frame(bytes, checksum);
  };
  let currentCount = 0;
  let revisionCount = 0;
  yield framed({ head });
  for (let from: Uint8Array | undefined = emptyBytes; from !== undefined;) {
    options.check();
    const slice = currentSlice(view, from);
    currentCount += slice.current.length;
    from = slice.next;
    yield framed({ current: slice.current });
  }
  options.check();
  for (const segment of segmentsBetween(view.log, options.firstRevision, view.revision)) {
    const records = recordsBetween(segment, options.firstRevision, view.revision);
    revisionCount += records.length;
    const part = framed({ events: concatBytes(records) });
    for (let at = 0; at < part.length; at += dumpPieceBytes) yield part.subarray(at, at + dumpPieceBytes);
    options.check();
  }
  yield framed({ end: { currentCount, revisionCount } });
}

function currentSlice(
  view: PastView,
  from: Uint8Array,
): { readonly current: Uint8Array[]; readonly next: Uint8Array | undefined } {
  const current: Uint8Array[] = [];
  let bytes = 0;
  for (const { key, value } of scanAt(view, from, undefined)) {
    current.push(value);
    bytes += value.length;
    if (bytes >= dumpChunkBytes) return { current, next: keyAfter(key) };
  }
  return { current, next: undefined };
}

function frame(bytes: Uint8Array, checksum: number): Uint8Array {
  const prefix = new Uint8Array(framePrefixBytes);
  const view = new DataView(prefix.buffer);
  view.setUint32(0, bytes.length);
  view.setUint32(4, checksum);
  return concatBytes([prefix, bytes]);
}
