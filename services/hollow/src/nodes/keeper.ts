// The worker loop shared by a fleet's controllers: processes keys concurrently and retries failures with backoff.
import { AppError, messageOf } from "@keelson/base";
import type { ApiClient, ApiFailure, WorkQueue } from "@keelson/control";
import type { Clock, Logger, Scope } from "@keelson/ports";
import { retryMaxMs, retryMinMs } from "../limits.ts";
import type { FleetNode } from "./fleet-nodes.ts";

export type KeeperWorld = {
  readonly client: ApiClient;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly nodes: ReadonlyMap<string, FleetNode>;
  readonly queue: WorkQueue;
};

/** Processes keys until the scope stops. `step` throws AppError for retryable failures. */
export function work(
  { logger, queue }: KeeperWorld,
  scope: Scope,
  { name, atOnce, step }: { readonly name: string; readonly atOnce: number; readonly step: Step },
): void {
  scope.onStop(() => queue.close());
  const one = async (): Promise<void> => {
    for (let item = await queue.take(); item !== undefined; item = await queue.take()) {
      const { key, attempt } = item;
      try {
        await step(key);
        queue.forget(key);
      } catch (error) {
        if (!(error instanceof AppError)) throw error;
        if (attempt === 1) logger.log("warn", `${name}: failed twice`, { key, reason: messageOf(error) });
        queue.retry(key, { baseMs: retryMinMs, maxMs: retryMaxMs });
      }
      queue.done(key);
    }
  };
  for (let i = 0; i < atOnce; i++) scope.run(name, one);
}

export type Step = (key: string) => Promise<void>;

export function refused({ message }: ApiFailure): AppError {
  return new AppError("hollow.refused", message, { retryable: true });
}
