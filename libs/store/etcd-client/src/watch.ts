// A store watch that survives its connection: it reopens at the revision after the last one delivered, on the next
// endpoint, so that consumers see every revision once and in order. Only compaction ends it.
import { AppError, messageOf, nextBackoffMs } from "@keelson/base";
import type { Logger, Scope } from "@keelson/ports";
import { etcdserverpb, type mvccpb } from "@keelson/wire";
import type { Endpoints } from "./endpoints.ts";
import { compactedText, storeError } from "./store-errors.ts";
import { backoffMaxMs, backoffMinMs, progressEveryMs } from "./limits.ts";

export type StoreWatchOptions = {
  readonly key: Uint8Array;
  /** End of the range; `\0` for everything from `key` on. */
  readonly rangeEnd: Uint8Array;
  /** The first revision to deliver. */
  readonly startRevision: number;
  readonly prevKv?: boolean;
  /** Requests progress notifications every 100 ms instead of relying on the store's periodic ones. */
  readonly progress?: boolean;
};

export type StoreWatchHandler = {
  /** All events of one or more whole revisions, in order. A returned promise is awaited before more is read. */
  readonly events: (events: readonly mvccpb.Event[]) => void | Promise<void>;
  /** The store has shown that nothing before this revision is missing. */
  readonly progress?: (revision: number) => void;
  /** Awaited before the watch is opened again. If it rejects, the watch ends with that error. */
  readonly reopening?: (() => Promise<void>) | undefined;
};

export type StoreWatchEnd = { readonly kind: "compacted"; readonly revision: number } | { readonly kind: "stopped" };

/** The events of whole revisions, or none in a progress notification. Nothing up to `revision` is missing after it. */
type WatchBatch = { readonly events: readonly mvccpb.Event[]; readonly revision: number };

export type WatchBatches = AsyncGenerator<WatchBatch, StoreWatchEnd>;

/** Follows until `scope` stops or the next revision was compacted. */
export async function* runWatch(
  endpoints: Endpoints,
  options: StoreWatchOptions & Pick<StoreWatchHandler, "reopening">,
  { scope, logger }: { readonly scope: Scope; readonly logger: Logger },
): WatchBatches {
  const { key, rangeEnd, prevKv = false } = options;
  let next = options.startRevision;
  let backoff = backoffMinMs;
  while (!scope.stopped) {
    const { channel, index } = endpoints.current();
    const stream = channel.stream(etcdserverpb.Watch.Watch, { metadata: { hasleader: "true" } });
    const streamScope = scope.child("stream");
    streamScope.onStop(() => stream.cancel());
    const requestProgress = async (): Promise<void> => {
      for (; !streamScope.stopped; await streamScope.sleep(progressEveryMs)) stream.send({ progressRequest: {} });
    };
    try {
      stream.send({ createRequest: { key, rangeEnd, startRevision: next, progressNotify: true, prevKv } });
      for await (const response of stream.responses) {
        const batch = batchOf(response);
        backoff = backoffMinMs;
        if (response.created && options.progress === true) streamScope.run("progress", requestProgress);
        if (batch === undefined) continue;
        yield batch;
        next = Math.max(next, batch.revision + 1);
      }
    } catch (error) {
      const { code, details } = storeError(error);
      if (code === "store.compacted") return { kind: "compacted", revision: Number(details["revision"] ?? 0) };
      if (!scope.stopped) logger.log("debug", "store watch interrupted", { cause: messageOf(error), next });
    } finally {
      void streamScope.stop();
    }
    if (scope.stopped) break; // not a member failure
    endpoints.leave(index);
    await scope.sleep(backoff);
    backoff = nextBackoffMs(backoff, backoffMinMs, backoffMaxMs);
    if (!scope.stopped) await options.reopening?.();
  }
  return { kind: "stopped" };
}

/** Passes each batch to the handler. If that fails, as a decryption may, the watch opens again and repeats the batch. */
export async function deliverWatch(batches: WatchBatches, handler: StoreWatchHandler): Promise<StoreWatchEnd> {
  let step = await batches.next();
  while (step.done !== true) {
    const { events, revision } = step.value;
    const deliver = async (): Promise<void> =>
      events.length > 0 ? handler.events(events) : handler.progress?.(revision);
    step = await deliver().then(
      () => batches.next(),
      (error: unknown) => batches.throw(error),
    );
  }
  return step.value;
}

/**
 * Returns undefined for the response that confirms the watch. Throws AppError `store.compacted` or `store.watch-ended`
 * for one that cancels it.
 */
export function batchOf(response: etcdserverpb.WatchResponse): WatchBatch | undefined {
  const { events, header, cancelReason, compactRevision } = response;
  if (compactRevision > 0 || cancelReason.endsWith(compactedText))
    throw new AppError("store.compacted", compactedText, { details: { revision: compactRevision } });
  if (response.canceled) throw new AppError("store.watch-ended", cancelReason);
  const revision = events.at(-1)?.kv?.modRevision ?? (response.created ? undefined : header?.revision);
  return revision === undefined ? undefined : { events, revision };
}
