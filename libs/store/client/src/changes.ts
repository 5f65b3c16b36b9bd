// A watch as an async iterator with backpressure, so that a slow reader slows only its own stream.
import { AppError, text } from "@keelson/base";
import type { Clock } from "@keelson/ports";
import { createScope } from "@keelson/process";
import type { EtcdClient } from "@keelson/feeds";
import { mvccpb } from "@keelson/wire";

export type Change =
  | { readonly kind: "put"; readonly key: string; readonly value: string; readonly revision: number }
  | { readonly kind: "delete"; readonly key: string; readonly revision: number };

type Batch = readonly mvccpb.Event[];

/** Throws `store.compacted` when changes that were not seen yet are gone from history. */
export async function* changesOf(
  client: Pick<EtcdClient, "revision" | "watch">,
  [key, rangeEnd]: readonly [from: Uint8Array, end: Uint8Array],
  fromRevision: number | undefined,
  clock: Clock,
): AsyncGenerator<Change> {
  const startRevision = fromRevision ?? (await client.revision()) + 1;
  const scope = createScope("watch", { clock, onFailure: () => undefined });
  let arrived = Promise.withResolvers<Batch | undefined>();
  let taken = Promise.withResolvers<void>();
  const events = (batch: Batch): Promise<void> => {
    arrived.resolve(batch);
    return taken.promise;
  };
  const ended = client.watch({ key, rangeEnd, startRevision }, { events }, scope);
  let over = false;
  const close = (): void => {
    over = true;
    arrived.resolve(undefined);
  };
  ended.then(close, close);
  try {
    for (let batch = await arrived.promise; batch !== undefined; batch = await arrived.promise) {
      for (const event of batch) yield changeOf(event);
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

function changeOf({ type, kv }: mvccpb.Event): Change {
  const key = text(kv?.key ?? new Uint8Array(0));
  const revision = kv?.modRevision ?? 0;
  return type === mvccpb.EventType.DELETE
    ? { kind: "delete", key, revision }
    : { kind: "put", key, value: text(kv?.value ?? new Uint8Array(0)), revision };
}
