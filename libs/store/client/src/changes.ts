// A watch as an async iterator with backpressure, so that a slow reader slows only its own stream. Its first revision is
// fixed when it is created, and its stream is opened when the loop begins.
import { AppError, must } from "@keelson/base";
import { mvccpb } from "@keelson/wire";
import { type CallOptions, type Connection, throughOutage } from "./connection.ts";
import {
  type Data,
  type Decoded,
  type Encoding,
  type Entry,
  entryDecoder,
  type KeyRange,
  keysWithPrefix,
  type ReadOptions,
} from "./entries.ts";
import { recheckMs } from "./limits.ts";
import { countOption } from "./options.ts";
import { type Origin, readOrigin, requireSameHistory } from "./watch-origin.ts";

/** A change has `previous` if the watch has that option, and the key existed before. */
export type Change<T extends Data = string> =
  | {
      readonly kind: "put";
      readonly key: T;
      readonly value: T;
      readonly revision: number;
      readonly previous?: Entry<T>;
    }
  | { readonly kind: "delete"; readonly key: T; readonly revision: number; readonly previous?: Entry<T> };

/** All changes of one revision under the watched prefix. They were made atomically. */
export type RevisionChanges<T extends Data = string> = {
  readonly revision: number;
  readonly changes: readonly Change<T>[];
};

export type WatchOptions<E extends Encoding = "utf8"> = ReadOptions<E> & {
  /** The first revision to deliver. By default it is the next one. */
  readonly fromRevision?: number;
  /** Adds the entry that each change has replaced or deleted. */
  readonly previous?: boolean;
};

/**
 * The loop throws `store.compacted` when changes that it has not seen yet are gone from history, or the store was restored.
 * It throws `store.closed` when the client is closed.
 */
export interface Watch<T extends Data = string> extends AsyncIterable<Change<T>> {
  /** Once this has resolved, no write by any client is missed. This client's own writes wait for it by themselves. */
  readonly ready: Promise<void>;
}

/** Like `Watch`, with one item for each revision. */
export interface RevisionWatch<T extends Data = string> extends AsyncIterable<RevisionChanges<T>> {
  readonly ready: Promise<void>;
}

export function watchPrefix<E extends Encoding>(
  connection: Connection,
  prefix: Data,
  options: WatchOptions<E> = {},
): Watch<Decoded<E>> {
  const revisions = watchRevisions(connection, prefix, options);
  async function* changes(): AsyncGenerator<Change<Decoded<E>>> {
    for await (const revision of revisions) {
      for (const change of revision.changes) {
        connection.requireOpen(options.signal);
        yield change;
      }
    }
  }
  return Object.assign(changes(), { ready: revisions.ready });
}

export function watchRevisions<E extends Encoding>(
  connection: Connection,
  prefix: Data,
  { fromRevision, previous, encoding, signal }: WatchOptions<E> = {},
): RevisionWatch<Decoded<E>> {
  const decode = entryDecoder(encoding);
  const range = keysWithPrefix(prefix);
  const from = countOption("fromRevision", fromRevision);
  if (typeof (previous ?? false) !== "boolean") throw new TypeError("previous must be true or false");
  const prevKv = previous === true;
  const createdMs = connection.clock.monoMs();
  const start = connection.run(() => readOrigin(connection, range, { signal }));
  const ready = start.then(() => undefined);
  connection.delayWritesUntil(ready);
  const toChange = (event: mvccpb.Event): Change<Decoded<E>> => {
    const { key, value, revision } = decode(must(event.kv, "an event has a key"));
    const replaced = prevKv ? replacedBy(event) : undefined;
    const common = { key, revision, ...(replaced !== undefined && { previous: decode(replaced) }) };
    return event.type === mvccpb.EventType.DELETE ? { kind: "delete", ...common } : { kind: "put", value, ...common };
  };
  async function* revisions(): AsyncGenerator<RevisionChanges<Decoded<E>>> {
    try {
      const origin = await start;
      const startRevision = from > 0 ? from : origin.revision + 1;
      const isLate = connection.clock.monoMs() - createdMs > recheckMs;
      for await (const batch of batches(connection, range, { origin, isLate, startRevision, prevKv, signal })) {
        for (const [revision, events] of Map.groupBy(batch, ({ kv }) => kv?.modRevision ?? 0)) {
          connection.requireOpen(signal);
          yield { revision, changes: events.map(toChange) };
        }
      }
    } catch (error) {
      throw connection.explain(error);
    }
    connection.requireOpen(signal);
  }
  return Object.assign(revisions(), { ready });
}

/** etcd leaves out a previous value that it has compacted, which would make an update look like a creation. */
function replacedBy({ kv, prevKv }: mvccpb.Event): mvccpb.KeyValue | undefined {
  if (prevKv !== undefined || kv?.version === 1) return prevKv;
  throw new AppError("store.compacted", `the values before revision ${kv?.modRevision} are no longer kept`);
}

type StreamOptions = CallOptions & {
  readonly origin: Origin;
  /** Whether so much time has passed since `origin` was read that the store may have been replaced. */
  readonly isLate: boolean;
  readonly startRevision: number;
  readonly prevKv: boolean;
};

/** Each batch has only whole revisions. */
async function* batches(
  connection: Connection,
  range: KeyRange,
  { origin, isLate, startRevision, prevKv, signal }: StreamOptions,
): AsyncGenerator<readonly mvccpb.Event[]> {
  const scope = connection.scope("watch", signal);
  let known = origin;
  // No stream is opened until the store has shown that it still has the same history.
  const reopening = async (): Promise<void> => {
    const now = await throughOutage(() => readOrigin(connection, range, { signal }), signal);
    requireSameHistory(known, now);
    known = { lineage: now.lineage ?? known.lineage, revision: now.revision };
  };
  try {
    if (isLate) await reopening();
    for await (const { events } of connection.watchBatches({ ...range, startRevision, prevKv, reopening }, scope)) {
      known = { ...known, revision: Math.max(known.revision, events.at(-1)?.kv?.modRevision ?? 0) };
      yield events;
    }
    if (!scope.stopped)
      throw new AppError("store.compacted", `changes since revision ${startRevision} are no longer kept`);
  } finally {
    await scope.stop();
  }
}
