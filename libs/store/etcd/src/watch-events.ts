// The pure part of Watch: encoding events once per revision for all streams, filtering them for a watcher, and
// validating a create request.
import { byteString, lengthOfVarint } from "@keelson/base";
import {
  type LoggedEvent,
  modRevisionOf,
  type RevisionRecord,
  StepMeter,
  type StepSize,
  type StoredRevision,
  wholeLengthOf,
} from "@keelson/mvcc";
import { etcdserverpb, mvccpb } from "@keelson/wire";
import { etcdErrors } from "./errors.ts";
import { inKeyRange, isBefore, type KeyRange, keyRange } from "./key-range.ts";

type Encoded = { plain: readonly Uint8Array[] | undefined; withPrevious: readonly Uint8Array[] | undefined };

const cache = new WeakMap<RevisionRecord, Encoded>();

/** The events of a revision as encoded mvccpb.Event, one per event and in the same order; encoded at most once per form. */
export function encodeEvents(record: RevisionRecord, options: { readonly prevKv: boolean }): readonly Uint8Array[] {
  let encoded = cache.get(record);
  if (encoded === undefined) cache.set(record, (encoded = { plain: undefined, withPrevious: undefined }));
  if (options.prevKv) return (encoded.withPrevious ??= encodeAll(record, true));
  return (encoded.plain ??= encodeAll(record, false));
}

function encodeAll(record: RevisionRecord, withPrevious: boolean): readonly Uint8Array[] {
  const previous = withPrevious ? previousOf(record) : [];
  return record.events.map((event, i) =>
    mvccpb.Event.encode({
      type: event.type === "put" ? mvccpb.EventType.PUT : mvccpb.EventType.DELETE,
      kv: event.kvBytes,
      prevKv: previous[i],
    }),
  );
}

/**
 * Each event's prev_kv. A transaction can put a key and then delete a range without an end. etcd then reports what the key
 * was before the revision, not what the deletion removed.
 */
function previousOf({ events }: RevisionRecord): readonly (Uint8Array | undefined)[] {
  if (events.every(({ type }) => type === events[0]?.type)) return events.map(({ prevKvBytes }) => prevKvBytes);
  const before = new Map(events.toReversed().map(({ key, prevKvBytes }) => [byteString(key), prevKvBytes]));
  return events.map(({ type, key, prevKvBytes }) => (type === "put" ? prevKvBytes : before.get(byteString(key))));
}

/** What a watcher asked to see. */
export interface WatchSelection {
  readonly range: KeyRange;
  readonly puts: boolean;
  readonly deletes: boolean;
  readonly prevKv: boolean;
}

/** The encoded events of a revision that the watcher sees. */
export function selectEvents(record: RevisionRecord, selection: WatchSelection): Uint8Array[] {
  const selected: Uint8Array[] = [];
  let encoded: readonly Uint8Array[] | undefined;
  record.events.forEach((event, i) => {
    const kind = event.type === "put" ? selection.puts : selection.deletes;
    if (!kind || !inKeyRange(selection.range, event.key)) return;
    encoded ??= encodeEvents(record, selection);
    const bytes = encoded[i];
    if (bytes !== undefined) selected.push(bytes);
  });
  return selected;
}

/** `selectEvents` for a stored revision, in one page for each step. A page may be empty, and most revisions have one. */
export function* selectEventsInSteps(
  stored: StoredRevision,
  selection: WatchSelection,
  stepSize: StepSize,
): Generator<Uint8Array[], void> {
  const meter = new StepMeter(stepSize);
  const selected: Uint8Array[] = [];
  let isFull = false;
  for (const logged of stored.eventsIn(selection.range)) {
    if (isFull) yield selected.splice(0);
    const { deleted, kv } = logged;
    let bytes = 0;
    if (deleted ? selection.deletes : selection.puts) {
      const before = selection.prevKv ? beforeRevision(stored, logged) : undefined;
      const event = mvccpb.Event.encode({
        type: deleted ? mvccpb.EventType.DELETE : mvccpb.EventType.PUT,
        kv: stored.whole(kv),
        prevKv: before && stored.whole(before),
      });
      selected.push(event);
      bytes = event.length;
    }
    isFull = meter.add(1, bytes);
  }
  yield selected;
}

/** For each step: the bytes that those events take in a WatchResponse, and their number. It reads no values. */
export function* measureEventsInSteps(
  stored: StoredRevision,
  selection: WatchSelection,
  stepSize: StepSize,
): Generator<{ readonly bytes: number; readonly events: number }, void> {
  const meter = new StepMeter(stepSize);
  const field = (length: number): number => 1 + lengthOfVarint(length) + length;
  const typeFieldBytes = 2; // a put's type is the default, and left out
  let sum = { bytes: 0, events: 0 };
  for (const logged of stored.eventsIn(selection.range)) {
    if (logged.deleted ? selection.deletes : selection.puts) {
      const before = selection.prevKv ? beforeRevision(stored, logged) : undefined;
      const previousBytes = before === undefined ? 0 : field(wholeLengthOf(before));
      sum.bytes += field((logged.deleted ? typeFieldBytes : 0) + field(wholeLengthOf(logged.kv)) + previousBytes);
      sum.events++;
    }
    if (!meter.add(1)) continue;
    yield sum;
    sum = { bytes: 0, events: 0 };
  }
  yield sum;
}

/** The stored form of an event's prev_kv: see `previousOf`. */
function beforeRevision(stored: StoredRevision, { key, previous }: LoggedEvent): Uint8Array | undefined {
  const wasPutBefore = previous !== undefined && modRevisionOf(previous) === stored.revision;
  return wasPutBefore ? stored.firstEventOn(key)?.previous : previous;
}

/** A parsed create request, or the reason why the watch is created and canceled at once (watch id -1), as in etcd. */
export type WatchCreation =
  | {
      readonly ok: true;
      readonly selection: WatchSelection;
      /** 0: from the next revision on. */ readonly startRevision: number;
    }
  | { readonly ok: false; readonly cancelReason: string };

/** The stream itself checks ids and permissions, and compaction at the time it starts. */
export function readWatchCreate(request: etcdserverpb.WatchCreateRequest): WatchCreation {
  const key = request.key.length === 0 ? new Uint8Array([0]) : request.key;
  const range = keyRange(key, request.rangeEnd);
  if (!isBefore(range.from, range.to)) return { ok: false, cancelReason: "mvcc: watcher range is empty" };
  if (request.startRevision < 0) return { ok: false, cancelReason: etcdErrors.compacted.text };
  const filters = new Set(request.filters);
  const selection = {
    range,
    puts: !filters.has(etcdserverpb.FilterType.NOPUT),
    deletes: !filters.has(etcdserverpb.FilterType.NODELETE),
    prevKv: request.prevKv,
  };
  return { ok: true, selection, startRevision: request.startRevision };
}
