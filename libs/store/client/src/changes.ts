// A watch as an async iterator with backpressure, so that a slow reader slows only its own stream. Its first revision is
// fixed when it is created, and its stream is opened when the loop begins.
import { AppError, must } from "@keelson/base";
import { etcdserverpb, mvccpb } from "@keelson/wire";
import { type CallOptions, type Connection, isTransient } from "./connection.ts";
import {
  type Data,
  type Decoded,
  type Encoding,
  entryDecoder,
  type KeyRange,
  keysWithPrefix,
  type ReadOptions,
} from "./entries.ts";
import { headerRevision } from "./transaction.ts";

export type Change<T extends Data = string> =
  | { readonly kind: "put"; readonly key: T; readonly value: T; readonly revision: number }
  | { readonly kind: "delete"; readonly key: T; readonly revision: number };

export type WatchOptions<E extends Encoding = "utf8"> = ReadOptions<E> & {
  /** The first revision to deliver. By default it is the next one. */
  readonly fromRevision?: number;
};

/** The loop throws `store.compacted` when changes that it has not seen yet are gone from history. */
export interface Watch<T extends Data = string> extends AsyncIterable<Change<T>> {
  /** Once this has resolved, no write by any client is missed. This client's own writes wait for it by themselves. */
  readonly ready: Promise<void>;
}

type Batch = readonly mvccpb.Event[];

export function watchPrefix<E extends Encoding>(
  connection: Connection,
  prefix: Data,
  { fromRevision = 0, encoding, signal }: WatchOptions<E> = {},
): Watch<Decoded<E>> {
  const decode = entryDecoder(encoding);
  const range = keysWithPrefix(prefix);
  const start = currentRevision(connection, range, { signal }).then((now) =>
    fromRevision > 0 ? fromRevision : now + 1,
  );
  const ready = start.then(() => undefined);
  connection.delayWritesUntil(ready);
  async function* changes(): AsyncGenerator<Change<Decoded<E>>> {
    try {
      for await (const batch of batches(connection, range, { startRevision: await start, signal })) {
        for (const { type, kv } of batch) {
          signal?.throwIfAborted();
          const { key, value, revision } = decode(must(kv, "an event has a key"));
          yield type === mvccpb.EventType.DELETE
            ? { kind: "delete", key, revision }
            : { kind: "put", key, value, revision };
        }
      }
    } catch (error) {
      if (!connection.isClosed) throw error;
    }
    signal?.throwIfAborted();
  }
  return Object.assign(changes(), { ready });
}

/** Reading the watched range itself also checks the user's permission for it, and replaces an expired token. */
async function currentRevision(connection: Connection, range: KeyRange, options: CallOptions): Promise<number> {
  return headerRevision(await connection.repeat(etcdserverpb.KV.Range, { ...range, countOnly: true }, options));
}

async function* batches(
  connection: Connection,
  range: KeyRange,
  { startRevision, signal }: CallOptions & { readonly startRevision: number },
): AsyncGenerator<Batch> {
  const scope = connection.scope("watch", signal);
  let arrived = Promise.withResolvers<Batch | undefined>();
  let taken = Promise.withResolvers<void>();
  const events = (batch: Batch): Promise<void> => {
    arrived.resolve(batch);
    return taken.promise;
  };
  const reopening = async (): Promise<void> => {
    try {
      await currentRevision(connection, range, { signal });
    } catch (error) {
      if (!isTransient(error)) throw error;
    }
  };
  const ended = connection.watch({ ...range, startRevision }, { events, reopening }, scope);
  let over = false;
  const close = (): void => {
    over = true;
    arrived.resolve(undefined);
  };
  ended.then(close, close);
  try {
    for (let batch = await arrived.promise; batch !== undefined; batch = await arrived.promise) {
      yield batch;
      arrived = Promise.withResolvers();
      if (over) arrived.resolve(undefined);
      const { resolve } = taken;
      taken = Promise.withResolvers();
      resolve();
    }
    if ((await ended).kind === "compacted")
      throw new AppError("store.compacted", `changes since revision ${startRevision} are no longer kept`);
  } finally {
    taken.resolve();
    await scope.stop();
  }
}
