// Streams the state as an etcd database. etcd keeps one row per change, in revision order: the last change of each key
// below the compacted revision, and every change after it. So the first part is the keys at the compacted revision,
// sorted by revision, and the second is the revision log. Like a dump, it is read in short steps as of the moment of the
// call.
import { emptyBytes, must, revision as toRevision, utf8 } from "@keelson/base";
import {
  boltFileBytes,
  type BucketSize,
  type BucketToWrite,
  type LazyValue,
  type RowToWrite,
  writeBolt,
} from "@keelson/bolt";
import {
  type Change,
  changesOf,
  copyOfKey,
  keyOf,
  modRevisionOf,
  type PastView,
  scanPages,
  StepMeter,
  type Steps,
  storedAt,
  storedSegmentsBetween,
  wholeLengthOf,
} from "@keelson/mvcc";
import { mvccpb } from "@keelson/wire";
import type { StateDatabase } from "../contract.ts";
import { heldChunks } from "../held-reads.ts";
import { allKeys } from "../key-range.ts";
import { withStoredKey } from "../keys-hash.ts";
import type { StateInstance } from "../state-instance.ts";
import { bucketNames, deletionKeyBytes, encodeRowName, revisionKeyBytes, type RowName } from "./names.ts";
import { type KeyAtRevision, RevisionWindow } from "./revision-window.ts";
import { type SmallBuckets, smallBucketsOf, withOrigin } from "./small-buckets.ts";

export function databaseOf(state: StateInstance, storageVersion: string): StateDatabase {
  const { store } = state;
  const small = smallBucketsOf(state, storageVersion);
  const rows = new HistoryRows(store.viewAt(Math.max(store.compactedRevision, 0)), store.revision);
  const present = store.viewAt(store.revision);
  const lineage = state.lineage.get();
  const database = { revision: toRevision(store.revision), bytes: undefined as number | undefined };
  const write = function* (): Generator<Uint8Array, void> {
    for (const _ of rows.measure()) yield emptyBytes;
    let keysHash = 0;
    for (const page of scanPages(present, allKeys, { readsValues: false })) {
      keysHash = page.reduce(withStoredKey, keysHash);
      yield emptyBytes;
    }
    const buckets = bucketsOf(withOrigin(small, { lineage, revision: present.revision, keysHash }), rows);
    database.bytes = boltFileBytes(buckets);
    yield* writeBolt(buckets);
  };
  return Object.assign(database, { chunks: heldChunks(state, write(), store.hold()) });
}

function bucketsOf(small: SmallBuckets, history: HistoryRows): readonly BucketToWrite[] {
  return Object.values(bucketNames)
    .sort()
    .map((name) => {
      const content = small.get(name);
      if (content === undefined) return { name: utf8(name), ...history.size, content: history.all() };
      const bytes = content.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
      const keyBytesMax = content.reduce((longest, { key }) => Math.max(longest, key.length), 0);
      return { name: utf8(name), rows: content.length, bytes, keyBytesMax, content };
    });
}

/** The rows of etcd's bucket `key`. */
class HistoryRows {
  readonly #compacted: PastView;
  readonly #revision: number;
  readonly #meter: StepMeter;
  /** Changes from this revision on come from the revision log, which may include the compacted revision itself. */
  readonly #logged: number;
  /** The keys that are written next. `measure` collects the first ones. */
  #window: RevisionWindow | undefined;
  #rows = 0;
  #bytes = 0;
  #last = 0;

  constructor(compacted: PastView, revision: number) {
    this.#compacted = compacted;
    this.#revision = revision;
    this.#meter = new StepMeter(compacted.log.stepSize);
    const at = compacted.revision;
    const hasRecord = (compacted.log.segmentFrom(at)?.first ?? at + 1) <= at;
    this.#logged = hasRecord ? at : at + 1;
  }

  get size(): Omit<BucketSize, "name"> {
    return { rows: this.#rows, bytes: this.#bytes, keyBytesMax: deletionKeyBytes };
  }

  /** Counts all rows and their bytes in one pass. */
  *measure(): Steps {
    yield* this.#collect(undefined, (stored) => this.#count(revisionKeyBytes + wholeLengthOf(stored)));
    for (const change of this.#changes()) {
      this.#last = change.revision;
      this.#count(
        change.deleted ? deletionKeyBytes + deletion(change).length : revisionKeyBytes + wholeLengthOf(change.kv),
      );
      if (this.#meter.add(1, change.kv.length)) yield;
    }
    if (this.#isAhead) this.#count(revisionKeyBytes);
  }

  /** The rows in order, and nothing where a step ends. */
  *all(): Generator<RowToWrite | void, void> {
    let name: RowName = { revision: 0, sub: 0, deleted: false };
    while (this.#window !== undefined) {
      const { last } = this.#window;
      for (const { revision, key } of yield* this.#window.sort()) {
        // The original sub-revision is no longer known. It only has to be unique within the revision.
        name = { revision, sub: revision === name.revision ? name.sub + 1 : 0, deleted: false };
        const value = this.#whole(must(storedAt(this.#compacted, key), "a key stays readable at a held revision"));
        yield { key: encodeRowName(name), value };
        if (this.#meter.add(1, value.length)) yield;
      }
      this.#window = undefined;
      if (last !== undefined) yield* this.#collect(last);
    }
    for (const change of this.#changes()) {
      const value = change.deleted ? deletion(change) : this.#whole(change.kv);
      yield { key: encodeRowName(change), value };
      if (this.#meter.add(1, value.length)) yield;
    }
    // A restored store's revision may be above its last change. etcd records that with an empty row.
    if (this.#isAhead) {
      yield { key: encodeRowName({ revision: this.#revision, sub: 0, deleted: false }), value: emptyBytes };
    }
  }

  #whole(stored: Uint8Array): LazyValue {
    return { length: wholeLengthOf(stored), copyTo: (out, at) => this.#compacted.log.writeWhole(stored, out, at) };
  }

  get #isAhead(): boolean {
    return this.#revision > Math.max(this.#last, this.#compacted.revision, 1);
  }

  #count(bytes: number): void {
    this.#rows++;
    this.#bytes += bytes;
  }

  /** Fills the window with keys whose last change at the compacted revision is not in the revision log. */
  *#collect(after: KeyAtRevision | undefined, onKey?: (stored: Uint8Array) => void): Steps {
    if (this.#compacted.revision === 0) return;
    const window = new RevisionWindow(after, this.#meter);
    for (const page of scanPages(this.#compacted, allKeys, { readsValues: false })) {
      for (const stored of page) {
        const revision = modRevisionOf(stored);
        if (revision >= this.#logged) continue;
        window.add(revision, copyOfKey(stored));
        onKey?.(stored);
      }
      yield* window.trim();
      yield;
    }
    this.#window = window;
  }

  /** The key-values may be references. */
  #changes(): Iterable<Change> {
    const segments = storedSegmentsBetween(this.#compacted.log, this.#logged, this.#revision);
    return segments.flatMap((segment) => changesOf(segment, this.#logged, this.#revision));
  }
}

/** etcd's tombstone holds only the key. */
function deletion({ kv }: Change): Uint8Array {
  return mvccpb.KeyValue.encode({ key: keyOf(kv) });
}
