// The state machine that Raft drives. Each step applies a batch of committed entries, or a part of a large one, in one
// storage transaction. In the same turn, watchers get the new revisions and callers get their results.
import { type ApplyResult, isCopy, type StateLoader, type StoreState } from "@keelson/etcd";
import type { Clock, Metrics, OrderedStorage } from "@keelson/ports";
import type { Turns } from "@keelson/process";
import { isDiskFull, type ReplicatedStateMachine, SpaceWaiter, type StateMachineSnapshot } from "@keelson/replication";
import type { CopyExpiry } from "./copy-expiry.ts";
import { pressurePollMs } from "./limits.ts";
import type { SnapshotRoom } from "./snapshot-room.ts";

export type ApplyLoopOptions = {
  readonly state: StoreState;
  readonly storage: Pick<OrderedStorage, "pressure" | "isFull" | "commitAfter">;
  readonly copyExpiry?: CopyExpiry;
  readonly snapshotRoom?: SnapshotRoom;
  readonly turns: Pick<Turns, "next">;
  readonly clock: Clock;
  readonly metrics: Metrics;
  /** The memory that is left for responses. */
  readonly roomBytes?: () => number;
  /** After each batch, before anything else runs. */
  readonly onApplied: (results: readonly ApplyResult[]) => void;
  /** Gets the results of lease renewals that wait behind a large entry. Nothing has changed for them yet. */
  readonly onForeseen: (results: readonly ApplyResult[]) => void;
  /** Awaited before a snapshot is loaded. */
  readonly beforeReplace?: (() => Promise<void>) | undefined;
  /** The state was replaced by a snapshot. */
  readonly onReplaced: () => void;
};

const applySeconds = [0.0001, 0.0005, 0.001, 0.005, 0.01, 0.05, 0.1, 0.5, 1, 5];

/** etcd's threshold. */
const slowApplyMs = 100;

/** Binds the store's state to a Raft group. */
export function createStoreStateMachine(options: ApplyLoopOptions): ReplicatedStateMachine {
  const { state, storage, clock, metrics } = options;
  const applied = metrics.gauge("etcd_server_proposals_applied_total", "Highest applied log index.");
  const slow = metrics.counter("etcd_server_slow_apply_total", "Batches that took more than 100 ms to apply.");
  metrics.onCollect(() => applied.set(state.appliedIndex));
  const duration = metrics.histogram("etcd_server_apply_duration_seconds", "Time to apply one batch.", applySeconds);
  duration.declare();
  const whenCommitsKeepUp = (callback: () => void): void => {
    if ((storage.pressure ?? "low") === "low") callback();
    else clock.after(pressurePollMs, () => whenCommitsKeepUp(callback));
  };
  const whenReady = (callback: () => void): void => clock.soon(() => whenCommitsKeepUp(callback));
  return {
    get appliedIndex() {
      return state.appliedIndex;
    },
    apply: (entries) => {
      if (storage.pressure === "critical") return;
      const since = clock.monoMs();
      const results = state.applyStep(entries, options.roomBytes?.());
      if (results.length > 0) options.onApplied(results);
      const tookMs = clock.monoMs() - since;
      if (tookMs > slowApplyMs) slow.add(1);
      duration.record(tookMs / 1000);
    },
    whenReady,
    foresee: (entries) => {
      const results = state.foresee(entries);
      options.onForeseen(results);
      return results.map(({ index }) => index);
    },
    flush: (when) => state.flush(when),
    commitAfter: (barrier) => storage.commitAfter(barrier),
    snapshotRequest: async () => {
      options.snapshotRoom?.admit();
      return state.copies.request();
    },
    readSnapshot: (request) => readSnapshot(options, request),
    installSnapshot: async (_position, chunks) => {
      if (options.beforeReplace !== undefined) await options.beforeReplace();
      const loader = await load(options, chunks, () => new Promise((resolve) => whenReady(resolve)));
      loader.finish();
      // Notify in the same turn, so that no watcher or reader sees the new state first.
      options.onReplaced();
      // The old state is gone, so the install must not fail any more for lack of space.
      await new SpaceWaiter(clock).run(() => state.flush());
    },
  };
}

function readSnapshot({ state, turns }: ApplyLoopOptions, request?: Uint8Array): StateMachineSnapshot {
  const dump = (request && state.copies.read(request)) ?? state.dump();
  const chunks = dump.chunks[Symbol.iterator]();
  return {
    index: dump.index,
    term: dump.term,
    chunks: {
      // Not a generator: `return` must reach the dump even when no chunk was ever pulled.
      [Symbol.asyncIterator]: () => ({
        next: async () => {
          await turns.next();
          return chunks.next() as IteratorResult<Uint8Array>;
        },
        return: () => {
          chunks.return?.();
          return Promise.resolve({ done: true, value: undefined });
        },
      }),
    },
  };
}

/** Loads a dump or a copy, and returns the loader that can make it the state. */
async function load(
  { state, storage, copyExpiry, snapshotRoom }: ApplyLoopOptions,
  chunks: AsyncIterable<Uint8Array>,
  pause: () => Promise<void>,
): Promise<StateLoader> {
  let loader: StateLoader | undefined;
  copyExpiry?.cancel();
  snapshotRoom?.loadBegins();
  try {
    for await (const chunk of chunks) {
      loader ??= isCopy(chunk) ? state.copies.beginLoad() : state.beginLoad();
      loader.push(chunk);
      await pause();
      // The pause does not wait for a full disk, so chunks would pile up in memory. The flush fails if it stays full.
      if (storage.isFull === true) await state.flush();
    }
    loader ??= state.beginLoad();
    for (const _ of loader.prepare?.() ?? []) await pause();
    return loader;
  } catch (error) {
    loader?.abort();
    if (isDiskFull(error)) state.copies.discardReceivedFiles();
    copyExpiry?.start();
    throw isDiskFull(error) ? (snapshotRoom?.loadDidNotFit(loader?.neededBytes) ?? error) : error;
  }
}
