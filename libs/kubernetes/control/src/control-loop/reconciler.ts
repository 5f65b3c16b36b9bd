// The reconcile loop for work that cannot be a pure plan, because it calls a cloud or opens sockets. A key is never
// reconciled concurrently. A reconcile that throws is logged and retried with backoff, and does not hold up other keys.
import type { ObjectKey } from "@keelson/api";
import { AssertionFailure, messageOf, type Prng } from "@keelson/base";
import type { Clock, Logger, Scope } from "@keelson/ports";
import type { Authority } from "../client/contract.ts";
import { pausedLeaderPollMs } from "./limits.ts";
import { type BackoffTerms, WorkQueue } from "./work-queue.ts";

export type ReconcilerWorld = {
  readonly clock: Clock;
  readonly prng: Prng;
  readonly logger: Logger;
  /** While it does not hold, no reconcile starts: what is outside the API knows no fencing tokens. */
  readonly authority?: Authority | undefined;
};

export type Reconciler = {
  readonly name: string;
  /** Resolves with the delay until the key is reconciled again although nothing changed, if it is to be. */
  readonly reconcile: (key: ObjectKey) => Promise<number | undefined>;
  readonly backoff: BackoffTerms;
  /** Keys that are reconciled at the same time. Default 1. */
  readonly workers?: number;
  /** True for an error that only shows a stale view. It is retried without a report. */
  readonly isConflict?: (error: unknown) => boolean;
  readonly onFailure?: ((key: ObjectKey, message: string) => void) | undefined;
  readonly onOutcome?: (outcome: "done" | "conflict" | "failed") => void;
};

/** Runs until the scope stops. Returns the function that queues a key. */
export function runReconciler(world: ReconcilerWorld, scope: Scope, reconciler: Reconciler): (key: ObjectKey) => void {
  const { name, workers = 1 } = reconciler;
  const queue = new WorkQueue(world.clock, world.prng.fork(name));
  scope.onStop(() => queue.close());
  const reconcile = async (key: ObjectKey): Promise<void> => {
    try {
      const againMs = await reconciler.reconcile(key);
      reconciler.onOutcome?.("done");
      queue.forget(key);
      if (againMs !== undefined) queue.addAfter(key, againMs);
    } catch (error) {
      if (error instanceof AssertionFailure) throw error;
      const isConflict = reconciler.isConflict?.(error) === true;
      reconciler.onOutcome?.(isConflict ? "conflict" : "failed");
      queue.retry(key, reconciler.backoff);
      if (isConflict) return;
      world.logger.log("warn", "reconcile failed", { controller: name, key, reason: messageOf(error) });
      reconciler.onFailure?.(key, messageOf(error));
    }
  };
  const work = async (): Promise<void> => {
    for (let item = await queue.take(); item !== undefined; item = await queue.take()) {
      while (!scope.stopped && world.authority?.holds() === false) await scope.sleep(pausedLeaderPollMs);
      if (scope.stopped) return;
      await reconcile(item.key);
      queue.done(item.key);
    }
  };
  for (let i = 0; i < workers; i++) scope.run(`${name}-${i}`, work);
  return (key) => void queue.add(key);
}
