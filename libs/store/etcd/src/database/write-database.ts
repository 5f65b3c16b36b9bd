// Streams the state as an etcd database. etcd keeps one row per change, in revision order: the last change of each key
// below the compacted revision, and every change after it. So the first part is the keys at the compacted revision,
// sorted by revision, and the second is the event log. Like a dump, it is read in short steps as of the moment of the
// call.
import { AppError, emptyBytes, lengthOfVarint, must, revision as toRevision } from "@keelson/base";
import { boltFileBytes, type BoltRow, type BucketSize, type BucketToWrite, writeBolt } from "@keelson/bolt";
import {
  type Change,
  changesOf,
  keyOf,
  modRevisionOf,
  type PastView,
  scanPages,
  storedSegmentsBetween,
  valueAt,
  wholeLengthOf,
} from "@keelson/mvcc";
import { mvccpb } from "@keelson/wire";
import type { StateDatabase } from "../contract.ts";
import { releasing } from "../dump.ts";
import { allKeys } from "../key-range.ts";
import { withStoredKey } from "../keys-hash.ts";
import { databaseRowBytes, databaseStepBytes } from "../limits.ts";
import type { StateInstance } from "../state-instance.ts";
import { bucketNames, deletionKeyBytes, encodeRowName, nameBytes, revisionKeyBytes } from "./names.ts";
import { RevisionWindow } from "./revision-window.ts";
import { type SmallBuckets, smallBucketsOf, withOrigin } from "./small-buckets.ts";

export interface DatabaseOptions {
  /** Returns false once a snapshot has replaced the state's tables. */
  readonly isCurrent: (state: StateInstance) => boolean;
  readonly storageVersion: string;
}

export function databaseOf(state: StateInstance, { isCurrent, storageVersion }: DatabaseOptions): StateDatabase {
  const { store } = state;
  const small = smallBucketsOf(state, storageVersion);
  const compacted = Math.max(store.compactedRevision, 0);
  const check = (): void => {
    if (!isCurrent(state)) throw new AppError("state.replaced", "the state was replaced while it was read");
  };
  const rows = new HistoryRows(store.viewAt(compacted), store.revision, check);
  const present = store.viewAt(store.revision);
  const lineage = state.lineage.get();
  const database = { revision: toRevision(store.revision), bytes: undefined as number | undefined };
  const write = function* (): Generator<Uint8Array, void> {
    yield* rows.measure();
    const keysHash = yield* hashKeys(present, check);
    const buckets = bucketsOf(withOrigin(small, { lineage, revision: present.revision, keysHash }), rows);
    database.bytes = boltFileBytes(buckets);
    yield* writeBolt(buckets);
  };
  return Object.assign(database, { chunks: releasing(write(), store.hold()) });
}

/** Yields no bytes, but pauses after each step. */
function* hashKeys(view: PastView, check: () => void): Generator<Uint8Array, number> {
  let hash = 0;
  check();
  for (const page of scanPages(view, allKeys, { readsValues: false })) {
    for (const stored of page) hash = withStoredKey(hash, stored);
    yield emptyBytes;
    check();
  }
  return hash;
}

function bucketsOf(small: SmallBuckets, history: HistoryRows): readonly BucketToWrite[] {
  return Object.values(bucketNames)
    .sort()
    .map((name) => {
      const content = small.get(name);
      if (content === undefined) return { name: nameBytes(name), ...history.size, content: history.all() };
      const bytes = content.reduce((sum, { key, value }) => sum + key.length + value.length, 0);
      const keyBytesMax = content.reduce((longest, { key }) => Math.max(longest, key.length), 0);
      return { name: nameBytes(name), rows: content.length, bytes, keyBytesMax, content };
    });
}

/** The rows of etcd's bucket `key`. */
class HistoryRows {
  readonly #compacted: PastView;
  readonly #revision: number;
  readonly #check: () => void;
  /** Changes from this revision on come from the event log, which may include the compacted revision itself. */
  readonly #logged: number;
  /** The first window of keys, collected during `measure`. */
  #first: RevisionWindow | undefined;
  #rows = 0;
  #bytes = 0;
  #last = 0;

  constructor(compacted: PastView, revision: number, check: () => void) {
    this.#compacted = compacted;
    this.#revision = revision;
    this.#check = check;
    const at = compacted.revision;
    const hasRecord = (compacted.log.segmentFrom(at)?.first ?? at + 1) <= at;
    this.#logged = hasRecord ? at : at + 1;
  }

  get size(): Omit<BucketSize, "name"> {
    return { rows: this.#rows, bytes: this.#bytes, keyBytesMax: deletionKeyBytes };
  }

  /** Counts all rows and their bytes in one pass. */
  *measure(): Generator<Uint8Array, void> {
    const window = new RevisionWindow(0);
    for (const found of this.#survivors()) {
      if (found === undefined) yield emptyBytes;
      else {
        window.add(found.revision, found.key);
        this.#count(revisionKeyBytes + found.bytes);
      }
    }
    this.#first = window;
    for (const change of this.#changes({ readsValues: false })) {
      if (change === undefined) {
        yield emptyBytes;
        continue;
      }
      this.#last = change.revision;
      this.#count(
        change.deleted ? deletionKeyBytes + deletedBytes(change) : revisionKeyBytes + wholeLengthOf(change.kv),
      );
    }
    if (this.#isAhead) this.#count(revisionKeyBytes);
  }

  *all(): Generator<BoltRow | undefined, void> {
    let window = must(this.#first, "the rows were measured");
    this.#first = undefined;
    for (;;) {
      yield* this.#rowsOf(window);
      if (window.end === Number.POSITIVE_INFINITY) break;
      window = new RevisionWindow(window.end);
      for (const found of this.#survivors()) {
        if (found === undefined) yield undefined;
        else window.add(found.revision, found.key);
      }
    }
    for (const change of this.#changes({ readsValues: true })) {
      if (change === undefined) yield undefined;
      else
        yield {
          key: encodeRowName(change),
          value: change.deleted ? deletion(change) : this.#compacted.log.whole(change.kv),
        };
    }
    // A restored store's revision may be above its last change. etcd records that with an empty row.
    if (this.#isAhead) {
      yield { key: encodeRowName({ revision: this.#revision, sub: 0, deleted: false }), value: emptyBytes };
    }
  }

  get #isAhead(): boolean {
    return this.#revision > Math.max(this.#last, this.#compacted.revision, 1);
  }

  #count(bytes: number): void {
    this.#rows++;
    this.#bytes += bytes;
  }

  *#rowsOf(window: RevisionWindow): Generator<BoltRow | undefined, void> {
    let sub = 0;
    let before = -1;
    let step = 0;
    for (const found of window.inOrder()) {
      if (found === undefined) {
        yield undefined;
        continue;
      }
      const { revision, key } = found;
      // The original sub-revision is no longer known. It only has to be unique within the revision.
      sub = revision === before ? sub + 1 : 0;
      before = revision;
      const value = must(valueAt(this.#compacted, key), "a key stays readable at a held revision");
      yield { key: encodeRowName({ revision, sub, deleted: false }), value };
      step += databaseRowBytes + value.length;
      if (step < databaseStepBytes) continue;
      step = 0;
      yield undefined;
      this.#check();
    }
  }

  /** Keys whose last change at the compacted revision is not in the event log, in key order. */
  *#survivors(): Generator<
    { readonly revision: number; readonly key: Uint8Array; readonly bytes: number } | undefined
  > {
    if (this.#compacted.revision === 0) return;
    this.#check();
    for (const page of scanPages(this.#compacted, allKeys, { readsValues: false })) {
      for (const stored of page) {
        const revision = modRevisionOf(stored);
        if (revision < this.#logged) yield { revision, key: keyOf(stored), bytes: wholeLengthOf(stored) };
      }
      yield undefined;
      this.#check();
    }
  }

  /** The key-values may be references. */
  *#changes({ readsValues }: { readonly readsValues: boolean }): Generator<Change | undefined, void> {
    let step = 0;
    for (const segment of storedSegmentsBetween(this.#compacted.log, this.#logged, this.#revision)) {
      for (const change of changesOf(segment, this.#logged, this.#revision)) {
        this.#check();
        yield change;
        step += databaseRowBytes + (readsValues ? wholeLengthOf(change.kv) : change.kv.length);
        if (step < databaseStepBytes) continue;
        step = 0;
        yield undefined;
      }
      this.#check();
    }
  }
}

/** etcd's tombstone holds only the key. */
function deletion({ kv }: Change): Uint8Array {
  return mvccpb.KeyValue.encode({ key: keyOf(kv) });
}

function deletedBytes({ kv }: Change): number {
  const { length } = keyOf(kv);
  return 1 + lengthOfVarint(length) + length;
}
